package chart

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// The chart must restore every timeline by the name that `kvorum snapshot list` prints, so this test types no name. The archive comes
// from a member outside Kubernetes, whose own name need not be that of a pod.
func TestEveryListedTimelineIsRestored(t *testing.T) {
	const writer = "Db_1.example.com (é*)"
	archive := filepath.Join(t.TempDir(), "archive")
	c := newCluster(t, 81, values{
		"replicas": 1, "initialMembers": 1, "peerTls": false, "archive": values{"url": archive},
		"extraFlags": []any{"--name=" + writer, "--initial-cluster=" + writer + "=http://blue-kvorum-0.blue-kvorum-peers.prod.svc:2380"},
	})
	// The service has no endpoints, as during a recovery.
	check(t, os.WriteFile(c.path("timeout"), []byte("#!/bin/sh\nexit 1\n"), 0o700))

	t.Log("a member and its clone write to one timeline without seeing each other's objects")
	c.archiveWrites(archive, "common")
	c.run("cp", "-a", c.volume(0), c.path("clone"))
	c.run("cp", "-a", archive, c.path("common"))
	c.archiveWrites(archive, "original")
	check(t, os.RemoveAll(c.volume(0)))
	c.run("mv", "-T", c.path("clone"), c.volume(0))
	c.run("mv", archive, c.path("original"))
	c.run("mv", c.path("common"), archive)
	c.archiveWrites(archive, "longer", "clone")

	t.Log("the clone sees the original's objects, and moves to a new timeline")
	c.run("cp", "-a", c.path("original")+"/.", archive)
	c.archiveWrites(archive, "moved")

	listing := c.run(os.Getenv("KVORUM"), "snapshot", "list", archive)
	t.Log(listing)
	restored := map[string]string{}
	for _, match := range regexp.MustCompile(`Incarnation (\S+) has`).FindAllStringSubmatch(listing, -1) {
		name := match[1]
		mustRender(t, recoveryWith("s3://bucket", values{"incarnation": path.Base(name)})) // a bucket has no member directories
		restored[regexp.MustCompile(`[0-9a-f]{8,}`).ReplaceAllString(path.Base(name), "HEX")] = c.restore(archive, name)
	}
	same(t, "values", restored, map[string]string{"HEX": "clone", "HEX~2": "original", "HEX.2-HEX": "moved"})
}

// archiveWrites runs pod 0 until it has put the texts into one key, and the last of them is in a timeline that has a base.
func (c *cluster) archiveWrites(archive string, texts ...string) {
	c.start(0)
	c.awaitReady(0)
	var response struct{ Header struct{ Revision string } }
	for _, text := range texts {
		put := fmt.Sprintf(`{"key": "a2V5", "value": "%s"}`, base64.StdEncoding.EncodeToString([]byte(text)))
		check(c.t, json.Unmarshal([]byte(c.post(0, "kv/put", put)), &response))
	}
	revision, err := strconv.Atoi(response.Header.Revision)
	check(c.t, err)
	c.await(fmt.Sprint("revision ", revision, " to be archived"), func() bool {
		objects, _ := filepath.Glob(fmt.Sprintf("%s/*/*/*/%019d-*.zst", archive, revision))
		bases, _ := filepath.Glob(archive + "/*/*/bases/*.db*")
		return slices.ContainsFunc(objects, func(object string) bool {
			timeline := filepath.Dir(filepath.Dir(object))
			return slices.ContainsFunc(bases, func(base string) bool { return strings.HasPrefix(base, timeline+"/") })
		})
	})
	c.kill(0)
}

// restore recovers a timeline onto an empty volume, and returns the value that the pod then serves.
func (c *cluster) restore(archive, timeline string) string {
	set := recoveryWith(archive, values{"pod": "blue-kvorum-0", "incarnation": timeline})
	set["archive"], set["peerTls"] = values{"size": ""}, false
	pod := mustRender(c.t, set).set.Spec.Template.Spec
	check(c.t, os.RemoveAll(c.volume(0)))
	c.run(slices.Concat(pod.InitContainers[0].Command, pod.InitContainers[0].Args)...)
	c.template = pod.Containers[0]
	c.start(0)
	defer c.kill(0)
	c.awaitReady(0)
	var response struct{ Kvs []struct{ Value []byte } }
	check(c.t, json.Unmarshal([]byte(c.post(0, "kv/range", `{"key": "a2V5"}`)), &response))
	return string(response.Kvs[0].Value)
}
