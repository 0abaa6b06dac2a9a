package chart

import (
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
)

func recovery(id, pod, source string) values {
	return values{"recovery": values{"id": id, "pod": pod, "source": source}}
}

func recoveryWith(source string, more values) values {
	set := recovery("first", "blue-kvorum-1", source)
	maps.Copy(set["recovery"].(values), more)
	return set
}

func TestScalingToZeroRemovesNothing(t *testing.T) {
	found := mustRender(t, values{"replicas": 0})

	if found.removal != nil || found.records != nil || found.set.Spec.PersistentVolumeClaimRetentionPolicy != nil {
		t.Errorf("there are hooks, or volumes are not retained: %v", found)
	}
}

func TestPodsReadTheRecords(t *testing.T) {
	installed, recovered := mustRender(t, values{}), mustRender(t, recovery("first", "blue-kvorum-1", "data"))
	for record, container := range map[*corev1.ConfigMap]corev1.Container{
		installed.records[0]: installed.set.Spec.Template.Spec.Containers[0],
		recovered.records[1]: recovered.set.Spec.Template.Spec.InitContainers[0],
	} {
		reference := container.Env[0].ValueFrom.ConfigMapKeyRef
		same(t, "name", reference.Name, record.Name)
		same(t, "value", record.Data[reference.Key], "true")
	}
}

func TestClusterFormsOnce(t *testing.T) {
	container := mustRender(t, values{}).set.Spec.Template.Spec.Containers[0]

	said := run(t, container, "HOSTNAME=blue-kvorum-0", "FORMED=true", "MEMBERS="+list(1, 2))

	if strings.Contains(said, "--initial-cluster") || !strings.Contains(said, "--join") {
		t.Error(said)
	}
}

func TestPointAppliesOnlyToArchives(t *testing.T) {
	directory := writeVolume(t, volume{"data": "old"})
	file := filepath.Join(directory, "data/member/identity")
	for _, example := range []struct {
		source string
		more   values
		flags  string
	}{
		{"s3://bucket/*", values{}, ""},
		{"s3://bucket", values{"point": "4710+2"}, " --to-revision=4710+2"},
		{"s3://bucket", values{"point": 3224109545500.0}, " --to-revision=3224109545500"},
		{"s3://bucket", values{"point": "2026-03-01T14:05:00+01:00"}, " --to-time=2026-03-01T14:05:00+01:00"},
		{directory, values{"point": "7", "incarnation": "blue-kvorum-1/00ab00ab00ab00ab.2-5e1f03bc"}, " --to-revision=7 --incarnation=blue-kvorum-1/00ab00ab00ab00ab.2-5e1f03bc"},
		{directory, values{"incarnation": "00ab00ab00ab00ab~2"}, " --incarnation=00ab00ab00ab00ab~2"},
		{file, values{"point": 7, "incarnation": "00ab00ab00ab00ab", "identitySecret": "key"}, ""},
	} {
		container := mustRender(t, recoveryWith(example.source, example.more)).set.Spec.Template.Spec.InitContainers[0]

		said := run(t, container, "HOSTNAME=blue-kvorum-1")

		if !strings.Contains(said, "restore "+example.source+" ") || !strings.Contains(said, "=blue-recovery-first"+example.flags+"\n") {
			t.Errorf("%v: %s", example, said)
		}
	}
}

func TestOnlyTheRecoveryHasThePrivateKey(t *testing.T) {
	set := recoveryWith("s3://bucket", values{"identitySecret": "key"})
	set["archive"] = values{"url": "s3://bucket", "credentialsSecret": "aws"}
	set["peerTls"] = false
	pod := mustRender(t, set).set.Spec.Template.Spec
	container, secret := pod.InitContainers[0], pod.Volumes[0]
	mount, directory := container.VolumeMounts[1], t.TempDir()
	container.Command[2] = strings.ReplaceAll(container.Command[2], mount.MountPath, directory)

	same(t, "secret", secret.Secret.SecretName, "key")
	same(t, "pods start without it", *secret.Secret.Optional, true)
	same(t, "mount", mount.Name, secret.Name)
	same(t, "mounts of the member", pod.Containers[0].VolumeMounts, container.VolumeMounts[:1])
	same(t, "credentials", container.EnvFrom[0].SecretRef.Name, "aws")
	if said, err := runIn(t, t.TempDir(), container, "HOSTNAME=blue-kvorum-1"); err == nil || !strings.Contains(said, "waiting for the entry") {
		t.Errorf("without the key: %s", said)
	}
	check(t, os.WriteFile(directory+"/identity", nil, 0o600))
	if said := run(t, container, "HOSTNAME=blue-kvorum-1"); !strings.Contains(said, " --identity="+directory+"/identity\n") {
		t.Errorf("with the key: %s", said)
	}
}

// volume maps the names of data directories to their contents.
type volume = map[string]string

func TestDataDirectories(t *testing.T) {
	pod := mustRender(t, recovery("first", "blue-kvorum-1", "data")).set.Spec.Template.Spec
	recovers, starts := pod.InitContainers[0], pod.Containers[0]
	retries := mustRender(t, recovery("second", "blue-kvorum-1", "data-1")).set.Spec.Template.Spec.InitContainers[0]
	old, quarantined := volume{"data": "old"}, volume{"data-TIME": "old"}
	restored := volume{"data": "restored old", "data-TIME": "old"}
	full := volume{"data": "old", "data-a": "a", "data-b": "b", "data-c": "c"}
	for name, example := range map[string]struct {
		container          corev1.Container
		ordinal, variables string
		before, after      volume
		proceeds           bool
	}{
		"survivor":             {recovers, "1", "MEMBERS=", old, restored, true},
		"interrupted survivor": {recovers, "1", "MEMBERS=", volume{"recovery-first.new": "new"}, volume{"data": "new"}, true},
		"empty survivor":       {recovers, "1", "MEMBERS=", volume{}, volume{}, false},
		"recorded recovery":    {recovers, "1", "RECOVERED=true", old, old, false},
		"cluster not stopped":  {recovers, "1", "MEMBERS=" + list(0, 1, 2), old, old, true},
		"before the survivor":  {recovers, "0", "MEMBERS=", old, old, false},
		"after the survivor":   {recovers, "0", "MEMBERS=" + list(1), old, quarantined, true},
		"scaled up again":      {starts, "3", "MEMBERS=" + list(0, 30, 2), old, quarantined, true},
		"still a member":       {starts, "3", "MEMBERS=" + list(0, 3), old, old, true},
		"no quorum":            {starts, "3", "MEMBERS=", old, old, true},
		"another incarnation":  {starts, "3", "MEMBERS=" + list(0) + "&INCARNATION=2e", old, old, true},
		"earlier directory":    {retries, "1", "MEMBERS=", volume{"data": "wrong", "data-1": "old"}, volume{"data": "restored old", "data-1": "old", "data-TIME": "wrong"}, true},
		"too many copies":      {starts, "3", "MEMBERS=" + list(0), full, full, false},
	} {
		t.Run(name, func(t *testing.T) {
			root := writeVolume(t, example.before)
			check(t, os.WriteFile(filepath.Join(root, "peer-tls"), nil, 0o600))

			for range 2 { // a restart changes nothing
				said, err := runIn(t, root, example.container, strings.Split("HOSTNAME=blue-kvorum-"+example.ordinal+"&"+example.variables, "&")...)

				same(t, "success after "+said, err == nil, example.proceeds)
				same(t, "volume", readVolume(t, root), example.after)
			}
		})
	}
}

func writeVolume(t *testing.T, directories volume) string {
	root := t.TempDir()
	for name, content := range directories {
		check(t, os.MkdirAll(filepath.Join(root, name, "member"), 0o700))
		check(t, os.WriteFile(filepath.Join(root, name, "member/identity"), []byte(content), 0o600))
		check(t, os.WriteFile(filepath.Join(root, name, "member/incarnation"), []byte("0 1d\n"), 0o600))
	}
	return root
}

func readVolume(t *testing.T, root string) volume {
	entries, err := os.ReadDir(root)
	check(t, err)
	directories := volume{}
	for _, entry := range entries {
		name := entry.Name()
		if content, err := os.ReadFile(filepath.Join(root, name, "member/identity")); err == nil {
			if strings.HasSuffix(name, "Z") {
				name = "data-TIME"
			}
			directories[name] = strings.TrimSpace(string(content))
		}
	}
	return directories
}
