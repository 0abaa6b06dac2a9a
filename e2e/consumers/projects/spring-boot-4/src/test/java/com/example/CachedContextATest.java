package com.example;

import org.springframework.boot.test.context.SpringBootTest;

@SpringBootTest(properties = "kvorum.instance-name=a")
class CachedContextATest extends CachedContextContract {}
