package main

import (
	"reflect"
	"testing"
)

func TestGeneratedCasesAreRepeatableAndSmall(t *testing.T) {
	for seed := range uint64(1000) {
		c := generate(seed)
		if err := c.validate(); err != nil || !reflect.DeepEqual(c, generate(seed)) {
			t.Fatalf("seed %d is invalid or not repeatable: %v", seed, err)
		}
		if load := estimate(c); load.roundTime(c) > 30 || load.up+load.down > 2*maxRoundBytes {
			t.Errorf("seed %d is too large: %s", seed, c)
		}
	}
}

func TestHundredSeedsCoverEveryKind(t *testing.T) {
	cases := map[Kind]int{}
	for seed := range uint64(100) {
		for _, w := range generate(seed + 1).Workloads {
			cases[w.Kind]++
		}
	}
	for kind := range drivers {
		if kind != Crowd && cases[kind] < 3 {
			t.Errorf("only %d cases have %s", cases[kind], kind)
		}
	}
}
