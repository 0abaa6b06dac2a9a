// Package chart renders the chart with Helm's engine and validates the result against the Kubernetes API types. It runs the chart's
// scripts with a fake kvorum that prints its arguments, and with real members.
package chart

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"helm.sh/helm/v3/pkg/chart/loader"
	"helm.sh/helm/v3/pkg/chartutil"
	"helm.sh/helm/v3/pkg/engine"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/yaml"
)

type values = map[string]any

// backups are the flags that turn on backups.
const backups = " --archive=/var/backups/kvorum --archive-interval=1s --archive-base-interval=4h --archive-keep=6 "

// serviceMonitor declares only the fields under test. The upstream type would pull in all of the operator's dependencies.
type serviceMonitor struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata"`
	Spec              struct {
		Selector  metav1.LabelSelector `json:"selector"`
		Endpoints []struct {
			Port string `json:"port"`
		} `json:"endpoints"`
	} `json:"spec"`
}

type objects struct {
	set      *appsv1.StatefulSet
	services map[string]*corev1.Service
	budget   *policyv1.PodDisruptionBudget
	removal  *batchv1.Job
	records  []*corev1.ConfigMap
	monitor  *serviceMonitor
	secret   *corev1.Secret
	policy   *networkingv1.NetworkPolicy
}

// installed fakes the lookup template function for a cluster that contains these objects, by name.
type installed struct {
	dynamic.NamespaceableResourceInterface
	byName map[string]any
}

// live returns what a cluster contains once these objects have been applied, and the record of the recovery "past".
func (o objects) live() installed {
	byName := map[string]any{"blue-kvorum-recovered-past": &corev1.ConfigMap{}}
	if o.set != nil {
		byName[o.set.Name] = o.set
	}
	if o.secret != nil {
		byName[o.secret.Name] = o.secret
	}
	for _, record := range o.records {
		byName[record.Name] = record
	}
	return installed{byName: byName}
}

func (i installed) GetClientFor(string, string) (dynamic.NamespaceableResourceInterface, bool, error) {
	return i, true, nil
}

func (i installed) Namespace(string) dynamic.ResourceInterface { return i }

func (i installed) Get(_ context.Context, name string, _ metav1.GetOptions, _ ...string) (*unstructured.Unstructured, error) {
	object, exists := i.byName[name]
	if !exists {
		return nil, errors.NewNotFound(corev1.Resource("configmaps"), name)
	}
	fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(object)
	return &unstructured.Unstructured{Object: fields}, err
}

// render returns the objects that Helm would send to Kubernetes for the release "blue" in the namespace "prod".
// For an upgrade, before has the installed objects. Without a StatefulSet, they are what an uninstalled release has left.
func render(t *testing.T, before *objects, set values, extraAPIs ...string) (objects, error) {
	t.Helper()
	return renderRelease(t, "blue", before, set, extraAPIs...)
}

func renderRelease(t *testing.T, name string, before *objects, set values, extraAPIs ...string) (objects, error) {
	t.Helper()
	chart, err := loader.Load("../kvorum")
	check(t, err)
	isUpgrade := before != nil && before.set != nil
	release := chartutil.ReleaseOptions{Name: name, Namespace: "prod", IsInstall: !isUpgrade, IsUpgrade: isUpgrade}
	cluster := chartutil.DefaultCapabilities.Copy()
	cluster.APIVersions = slices.Concat(cluster.APIVersions, extraAPIs)
	all, err := chartutil.ToRenderValues(chart, set, release, cluster)
	check(t, err)
	var files map[string]string
	if before == nil {
		files, err = engine.Render(chart, all)
	} else {
		files, err = engine.RenderWithClientProvider(chart, all, before.live())
	}
	if err != nil {
		return objects{}, err
	}
	found := objects{services: map[string]*corev1.Service{}}
	for name, text := range files {
		for _, document := range strings.Split(text, "\n---\n") {
			if filepath.Ext(name) == ".yaml" && strings.TrimSpace(document) != "" {
				found.add(t, name, document)
			}
		}
	}
	return found, nil
}

func (o *objects) add(t *testing.T, file, document string) {
	t.Helper()
	strict := serializer.NewCodecFactory(scheme.Scheme, serializer.EnableStrict).UniversalDeserializer()
	object, _, err := strict.Decode([]byte(document), nil, nil)
	if runtime.IsNotRegisteredError(err) {
		o.monitor = &serviceMonitor{}
		err = yaml.UnmarshalStrict([]byte(document), o.monitor)
	}
	if err != nil {
		t.Fatalf("%s: %v\n%s", file, err, document)
	}
	switch object := object.(type) {
	case *appsv1.StatefulSet:
		o.set = object
	case *corev1.Service:
		o.services[object.Name] = object
	case *policyv1.PodDisruptionBudget:
		o.budget = object
	case *corev1.Secret:
		o.secret = object
	case *networkingv1.NetworkPolicy:
		o.policy = object
	case *batchv1.Job:
		o.removal = object
	case *corev1.ConfigMap:
		o.records = append(o.records, object)
	}
}

func mustRender(t *testing.T, set values) objects {
	t.Helper()
	found, err := render(t, nil, set)
	check(t, err)
	return found
}

func TestObjects(t *testing.T) {
	for name, set := range map[string]values{
		"defaults":        {},
		"five members":    {"replicas": 5},
		"one member":      {"replicas": 1, "initialMembers": 1},
		"service monitor": {"serviceMonitor": values{"enabled": true, "labels": values{"release": "prometheus"}}},
		"TLS":             {"clientTlsSecret": "from-clients", "peerTlsSecret": "from-peers"},
		"users":           {"rootSecret": "admin"},
		"no backups":      {"archive": values{"size": ""}},
		"bucket":          {"archive": values{"url": "s3://bucket/blue", "credentialsSecret": "aws"}, "serviceAccountName": "archiver"},
		"recovery":        recovery("first", "blue-kvorum-1", "data"),
		"extras": {
			"extraFlags":        []any{"--auto-compaction-retention=8h"},
			"extraEnv":          []any{values{"name": "KVORUM_JAVA_OPTS", "value": "-Xmx1g"}},
			"extraVolumes":      []any{values{"name": "more", "emptyDir": values{}}},
			"extraVolumeMounts": []any{values{"name": "more", "mountPath": "/more"}},
			"storage":           values{"storageClass": "fast"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			found := mustRender(t, set)

			pod := found.set.Spec.Template
			clients, peers := found.services["blue-kvorum"], found.services[found.set.Spec.ServiceName]
			if clients == nil || peers == nil || peers.Spec.ClusterIP != "None" || !peers.Spec.PublishNotReadyAddresses {
				t.Fatalf("services: %v", found.services)
			}
			same(t, "pod management", found.set.Spec.PodManagementPolicy, appsv1.ParallelPodManagement)
			same(t, "selector of the set", found.set.Spec.Selector.MatchLabels, pod.Labels)
			same(t, "selector of the budget", found.budget.Spec.Selector.MatchLabels, pod.Labels)
			same(t, "selector for clients", clients.Spec.Selector, pod.Labels)
			same(t, "selector for peers", peers.Spec.Selector, pod.Labels)
			if labels.SelectorFromSet(pod.Labels).Matches(labels.Set(found.removal.Spec.Template.Labels)) {
				t.Error("the removal counts as a member")
			}
			if found.monitor != nil {
				same(t, "selector of the monitor", found.monitor.Spec.Selector.MatchLabels, clients.Labels)
				same(t, "port of the monitor", found.monitor.Spec.Endpoints[0].Port, clients.Spec.Ports[1].Name)
			}

			ports := map[string]int32{}
			for _, port := range pod.Spec.Containers[0].Ports {
				ports[port.Name] = port.ContainerPort
			}
			same(t, "ports", ports, map[string]int32{"client": 2379, "peer": 2380, "metrics": 2381})
			container := pod.Spec.Containers[0]
			for _, probe := range []*corev1.Probe{container.StartupProbe, container.LivenessProbe, container.ReadinessProbe} {
				same(t, "port of a probe", ports[probe.HTTPGet.Port.StrVal], int32(2381))
			}
			for _, service := range found.services {
				for _, port := range service.Spec.Ports {
					same(t, "port of "+service.Name, ports[port.TargetPort.StrVal], port.Port)
				}
			}
		})
	}
}

func TestBackupsHaveTheirOwnDisk(t *testing.T) {
	with, without := mustRender(t, values{}).set.Spec, mustRender(t, values{"archive": values{"size": ""}}).set.Spec
	disks := map[string]string{}
	for _, claim := range with.VolumeClaimTemplates {
		disks[claim.Name] = claim.Spec.Resources.Requests.Storage().String()
	}
	mounts := map[string]string{}
	for _, mount := range with.Template.Spec.Containers[0].VolumeMounts {
		mounts[mount.Name] = mount.MountPath
	}

	same(t, "disks", disks, map[string]string{"data": "10Gi", "backups": "16Gi"})
	same(t, "mounts", mounts, map[string]string{"data": "/var/lib/kvorum", "backups": "/var/backups/kvorum", "peer-certificates": "/etc/kvorum/peer"})
	same(t, "number of disks without backups", len(without.VolumeClaimTemplates), 1)
	if command := fmt.Sprint(without.Template.Spec.Containers[0].Command); strings.Contains(command, "--archive") {
		t.Errorf("there are backups without a disk: %s", command)
	}
}

func TestBucketReplacesTheDisk(t *testing.T) {
	archive := values{"url": "s3://bucket/*", "recipients": []any{"age1a", "age1b"}, "interval": 0, "credentialsSecret": "aws"}
	found := mustRender(t, values{"archive": archive, "serviceAccountName": "archiver", "peerTls": false})
	pod, removal := found.set.Spec.Template.Spec, found.removal.Spec.Template.Spec

	said := run(t, pod.Containers[0], "HOSTNAME=blue-kvorum-0")

	if !strings.Contains(said, " --archive=s3://bucket/* --archive-recipients=age1a,age1b --archive-interval=0 ") {
		t.Error(said)
	}
	same(t, "number of disks", len(found.set.Spec.VolumeClaimTemplates), 1)
	same(t, "number of mounts", len(pod.Containers[0].VolumeMounts), 1)
	same(t, "credentials", pod.Containers[0].EnvFrom[0].SecretRef.Name, "aws")
	same(t, "service account", pod.ServiceAccountName, "archiver")
	if removal.Containers[0].EnvFrom != nil {
		t.Error("the removal has the keys to the bucket")
	}
}

func TestManagedCluster(t *testing.T) {
	found := mustRender(t, values{
		"serviceAccountName": "archiver", "imagePullSecrets": []any{values{"name": "registry"}}, "priorityClassName": "high",
		"nodeSelector": values{"pool": "stateful"}, "tolerations": []any{values{"key": "dedicated", "operator": "Exists"}},
	})

	for _, pod := range []corev1.PodSpec{found.set.Spec.Template.Spec, found.removal.Spec.Template.Spec} {
		same(t, "service account", pod.ServiceAccountName, "archiver")
		same(t, "pull secrets", pod.ImagePullSecrets, []corev1.LocalObjectReference{{Name: "registry"}})
		same(t, "priority class", pod.PriorityClassName, "high")
		same(t, "node selector", pod.NodeSelector, map[string]string{"pool": "stateful"})
		same(t, "tolerations", pod.Tolerations, []corev1.Toleration{{Key: "dedicated", Operator: "Exists"}})
	}
}

func TestMembersAreSpreadOverZones(t *testing.T) {
	for required, action := range map[bool]corev1.UnsatisfiableConstraintAction{false: corev1.ScheduleAnyway, true: corev1.DoNotSchedule} {
		pod := mustRender(t, values{"requireZones": required}).set.Spec.Template

		same(t, "constraints", pod.Spec.TopologySpreadConstraints, []corev1.TopologySpreadConstraint{{
			MaxSkew: 1, TopologyKey: corev1.LabelTopologyZone, WhenUnsatisfiable: action, LabelSelector: &metav1.LabelSelector{MatchLabels: pod.Labels},
		}})
	}
}

// Without the group, a new volume belongs to root, and a member cannot write to it.
func TestPodsRunAsTheImagesUser(t *testing.T) {
	found := mustRender(t, values{})

	for _, pod := range []corev1.PodSpec{found.set.Spec.Template.Spec, found.removal.Spec.Template.Spec} {
		security, id := pod.SecurityContext, new(int64(2379))
		same(t, "IDs", []*int64{security.RunAsUser, security.RunAsGroup, security.FSGroup}, []*int64{id, id, id})
	}
}

func TestOpenShiftAssignsTheIDs(t *testing.T) {
	found, err := render(t, nil, values{}, "security.openshift.io/v1")
	check(t, err)

	for _, pod := range []corev1.PodSpec{found.set.Spec.Template.Spec, found.removal.Spec.Template.Spec} {
		security := pod.SecurityContext
		same(t, "IDs", []*int64{security.RunAsUser, security.RunAsGroup, security.FSGroup}, make([]*int64, 3))
		same(t, "non-root", *security.RunAsNonRoot, true)
	}
}

// The image's working directory is closed to every user but 2379, and a container runtime can refuse to start in it.
func TestAnyUserCanEnterTheWorkingDirectories(t *testing.T) {
	found := mustRender(t, recovery("first", "blue-kvorum-1", "data"))
	pod := found.set.Spec.Template.Spec

	for _, container := range slices.Concat(pod.InitContainers, pod.Containers, found.removal.Spec.Template.Spec.Containers) {
		isVolume := slices.ContainsFunc(container.VolumeMounts, func(m corev1.VolumeMount) bool { return m.MountPath == container.WorkingDir })
		if container.WorkingDir != "/" && !isVolume {
			t.Errorf("the working directory is %q", container.WorkingDir)
		}
	}
}

func TestReleaseNames(t *testing.T) {
	for name, isAccepted := range map[string]bool{
		"on":                               true, // a Boolean in YAML
		strings.Repeat("a", 45):            true,
		strings.Repeat("a", 46):            false,
		strings.Repeat("a", 46) + "kvorum": true,
		strings.Repeat("a", 47) + "kvorum": false,
	} {
		_, err := renderRelease(t, name, nil, values{})

		if (err == nil) != isAccepted || err != nil && !strings.Contains(err.Error(), "shorter release name") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestGrowingRestartsNobody(t *testing.T) {
	three, five := mustRender(t, values{}), mustRender(t, values{"replicas": 5})

	same(t, "pod", five.set.Spec.Template, three.set.Spec.Template)
}

func TestRejectedValues(t *testing.T) {
	release := func(set values) *objects { return new(mustRender(t, set)) }
	seven := release(values{"replicas": 7})
	stopped, stopping := release(values{"replicas": 0}), release(values{"replicas": 0})
	stopping.set.Status.Replicas = 1
	recovered := release(recovery("past", "blue-kvorum-1", "data"))
	restoring := release(recoveryWith("s3://bucket", values{"point": 7}))
	restoring.records = nil
	withoutBackups := release(values{"archive": values{"size": ""}})
	ownCertificate := release(values{"peerTlsSecret": "own"})
	plaintext, degraded := plaintextRelease(t, 3), plaintextRelease(t, 3)
	degraded.set.Status.ReadyReplicas = 2
	for _, example := range []struct {
		before *objects
		set    values
		reason string
	}{
		{nil, values{"replicas": 2}, "2 replicas are fewer than the 3 initial members"},
		{nil, values{"replicas": 3, "initialMembers": 1}, ""},
		{nil, values{"extraFlags": []any{"--force-new-cluster"}}, "set recovery.pod instead"},
		{nil, values{"extraFlags": []any{"-force-new-cluster=true"}}, "set recovery.pod instead"},
		{nil, values{"extraEnv": []any{values{"name": "ETCD_FORCE_NEW_CLUSTER", "value": "1"}}}, "set recovery.pod instead"},
		{nil, recovery("", "blue-kvorum-1", "data"), "recovery.id must"},
		{nil, recovery("next", "kvorum-1", "data"), "recovery.pod must"},
		{nil, recovery("next", "blue-kvorum-1", ""), "recovery.source must"},
		{nil, values{"archive": values{"url": "s3://key:secret@bucket"}}, "archive.url must"},
		{nil, values{"archive": values{"url": "bucket/prefix"}}, "archive.url must"},
		{nil, values{"archive": values{"recipients": []any{"AGE-SECRET-KEY-1A"}}}, "archive.recipients must"},
		{nil, recovery("next", "blue-kvorum-1", "s3://key:secret@bucket"), "recovery.source must"},
		{nil, recoveryWith("s3://bucket", values{"point": "10m"}), "recovery.point must"},
		{nil, recoveryWith("s3://bucket", values{"point": ""}), "recovery.point must"},
		{nil, recoveryWith("s3://bucket", values{"incarnation": 1234567890123456}), "recovery.incarnation must"},
		{nil, recoveryWith("s3://bucket", values{"incarnation": "$(id)/00ab00ab00ab00ab"}), "recovery.incarnation must"},
		{restoring, recoveryWith("s3://bucket", values{"point": 7.0}), ""},
		{restoring, recoveryWith("s3://bucket", values{"point": 8}), "all pods are stopped"},
		{stopped, recovery("next", "blue-kvorum-1", "data"), ""},
		{stopping, recovery("next", "blue-kvorum-1", "data"), "all pods are stopped"},
		{recovered, recovery("next", "blue-kvorum-1", "data"), "all pods are stopped"},
		{recovered, recovery("past", "blue-kvorum-1", "/backup.db"), "already complete"},
		{recovered, recovery("past", "blue-kvorum-1", "data"), ""},
		{seven, values{"replicas": 0}, ""},
		{seven, values{"replicas": 3}, "3 of 7 members are no majority"},
		{seven, values{"replicas": 7, "initialMembers": 5}, "the cluster was bootstrapped with 3 members, not 5"},
		{nil, values{"peerTls": "yes"}, "peerTls must be"},
		{nil, values{"peerTls": false, "peerTlsSecret": "own"}, "remove one of them"},
		{seven, values{"replicas": 7, "peerTls": false}, "cannot be turned off"},
		{seven, values{"replicas": 7, "peerTlsSecret": "own"}, "would not trust each other"},
		{stopped, values{"peerTlsSecret": "own"}, ""},
		{ownCertificate, values{}, "would not trust each other"},
		{ownCertificate, values{"peerTlsSecret": "renamed"}, ""},
		{plaintext, values{"peerTlsSecret": "own"}, "also set peerTls=true"},
		{plaintext, values{"peerTlsSecret": "own", "peerTls": true}, ""},
		{plaintext, values{"peerTls": true, "replicas": 5}, "replicas must not change"},
		{degraded, values{"peerTls": true}, "all must be ready"},
		{plaintextRelease(t, 2), values{"peerTls": true, "replicas": 2, "initialMembers": 2}, "cannot be 2"},
		{seven, values{"replicas": 7, "clientTlsSecret": "new"}, ""},
		{seven, values{"replicas": 4}, ""},
		{withoutBackups, values{}, "kubectl delete statefulset -n prod blue-kvorum --cascade=orphan"},
		{withoutBackups, values{"archive": values{"size": ""}}, ""},
		{withoutBackups, values{"archive": values{"url": "s3://bucket"}}, ""},
		{seven, values{"replicas": 7, "archive": values{"url": "s3://bucket"}}, "--cascade=orphan"},
	} {
		_, err := render(t, example.before, example.set)
		if (err == nil) != (example.reason == "") || !strings.Contains(fmt.Sprint(err), example.reason) {
			t.Errorf("%v: %v", example.set, err)
		}
	}
}

func TestStart(t *testing.T) {
	const (
		bootstrap = "--initial-cluster=blue-kvorum-0=http://blue-kvorum-0.blue-kvorum-peers.prod.svc:2380," +
			"blue-kvorum-1=http://blue-kvorum-1.blue-kvorum-peers.prod.svc:2380," +
			"blue-kvorum-2=http://blue-kvorum-2.blue-kvorum-peers.prod.svc:2380 --initial-cluster-token=blue"
		join = "--join=http://blue-kvorum.prod.svc:2379"
	)
	container := mustRender(t, values{"peerTls": false, "extraFlags": []any{"--max-txn-ops=7"}}).set.Spec.Template.Spec.Containers[0]
	for ordinal, want := range map[int]string{0: bootstrap, 2: bootstrap, 3: join, 10: join} {
		pod := fmt.Sprintf("blue-kvorum-%d", ordinal)

		said := run(t, container, "HOSTNAME="+pod)

		host := pod + ".blue-kvorum-peers.prod.svc"
		same(t, "command", said[strings.Index(said, "kvorum server"):], "kvorum server --name="+pod+" --data-dir=data --auto-replace --listen-metrics-urls=http://0.0.0.0:2381"+
			" --listen-client-urls=http://0.0.0.0:2379 --advertise-client-urls=http://"+host+":2379"+
			" --listen-peer-urls=http://0.0.0.0:2380 --initial-advertise-peer-urls=http://"+host+":2380"+backups+want+" --max-txn-ops=7\n")
	}
}

func TestStartWithTLS(t *testing.T) {
	container := mustRender(t, values{"clientTlsSecret": "clients", "peerTlsSecret": "peers"}).set.Spec.Template.Spec.Containers[0]
	for pod, cluster := range map[string]string{
		"blue-kvorum-0": "--initial-cluster=blue-kvorum-0=https://blue-kvorum-0.blue-kvorum-peers.prod.svc:2380,",
		"blue-kvorum-3": "--join=https://blue-kvorum.prod.svc:2379",
	} {
		said := run(t, container, "HOSTNAME="+pod)

		host := pod + ".blue-kvorum-peers.prod.svc"
		want := " --listen-client-urls=https://0.0.0.0:2379 --advertise-client-urls=https://" + host + ":2379" +
			" --listen-peer-urls=https://0.0.0.0:2380 --initial-advertise-peer-urls=https://" + host + ":2380" + backups + cluster
		if !strings.Contains(said, want) {
			t.Errorf("the command\n%sdoes not contain\n%s", said, want)
		}
	}
}

// Resolves the variables to files in the secrets.
func TestCertificates(t *testing.T) {
	found := mustRender(t, values{"clientTlsSecret": "clients", "peerTlsSecret": "peers"})
	for _, pod := range []corev1.PodSpec{found.set.Spec.Template.Spec, found.removal.Spec.Template.Spec} {
		secrets := map[string]string{}
		for _, volume := range pod.Volumes {
			secrets[volume.Name] = volume.Secret.SecretName
		}
		variables := map[string]string{}
		for _, variable := range pod.Containers[0].Env {
			if variable.ValueFrom == nil {
				variables[variable.Name] = variable.Value
			}
			for _, mount := range pod.Containers[0].VolumeMounts {
				if file, isInside := strings.CutPrefix(variable.Value, mount.MountPath+"/"); isInside {
					variables[variable.Name] = secrets[mount.Name] + ": " + file
				}
			}
		}

		same(t, "variables", variables, map[string]string{
			"ETCD_CERT_FILE":                         "clients: tls.crt",
			"ETCD_KEY_FILE":                          "clients: tls.key",
			"ETCD_TRUSTED_CA_FILE":                   "clients: ca.crt",
			"ETCDCTL_CERT":                           "clients: tls.crt",
			"ETCDCTL_KEY":                            "clients: tls.key",
			"ETCDCTL_CACERT":                         "clients: ca.crt",
			"ETCD_PEER_CERT_FILE":                    "peers: tls.crt",
			"ETCD_PEER_KEY_FILE":                     "peers: tls.key",
			"ETCD_PEER_TRUSTED_CA_FILE":              "peers: ca.crt",
			"ETCD_PEER_CERT_ALLOWED_HOSTNAME":        "blue-kvorum-0.blue-kvorum-peers.prod.svc",
			"ETCD_PEER_SKIP_CLIENT_SAN_VERIFICATION": "true",
		})
	}
}

// Members are added and removed with the credentials in the secret.
func TestRootSecret(t *testing.T) {
	found := mustRender(t, values{"rootSecret": "admin", "peerTls": false})
	for _, pod := range []corev1.PodSpec{found.set.Spec.Template.Spec, found.removal.Spec.Template.Spec} {
		variables := map[string]string{}
		for _, variable := range pod.Containers[0].Env {
			if secret := variable.ValueFrom.SecretKeyRef; secret != nil {
				variables[variable.Name] = secret.Name + ": " + secret.Key
			}
		}

		same(t, "variables", variables, map[string]string{
			"KVORUM_JOIN_USER":     "admin: username",
			"KVORUM_JOIN_PASSWORD": "admin: password",
			"ETCDCTL_USER":         "admin: username",
			"ETCDCTL_PASSWORD":     "admin: password",
		})
	}
}

func TestRemoval(t *testing.T) {
	container := mustRender(t, values{}).removal.Spec.Template.Spec.Containers[0]

	said := run(t, container, "MEMBERS="+list(0, 4, 1, 10, 3, 2)+"\nff, started, guest, http://guest-7.prod.svc:2380, , false")

	const member = "kvorum ctl --endpoints=http://blue-kvorum.prod.svc:2379 --command-timeout=30s member"
	want := ""
	for _, ordinal := range []int{4, 10, 3} {
		probe := fmt.Sprintf("timeout 5 bash -c : </dev/tcp/blue-kvorum-%d.blue-kvorum-peers.prod.svc/2379\n", ordinal)
		want += probe + probe +
			fmt.Sprintf("%s update a%d --peer-urls=http://blue-kvorum-%[2]d.removed.invalid:2380\n", member, ordinal) +
			fmt.Sprintf("%s remove a%d\n", member, ordinal)
	}
	same(t, "commands", said, want)
}

// list returns the output of `kvorum ctl member list` for these pods. The last one has not started yet.
func list(ordinals ...int) string {
	var lines []string
	for i, ordinal := range ordinals {
		state := fmt.Sprintf("started, blue-kvorum-%d", ordinal)
		if i == len(ordinals)-1 {
			state = "unstarted, "
		}
		lines = append(lines, fmt.Sprintf("a%d, %s, http://blue-kvorum-%d.blue-kvorum-peers.prod.svc:2380, , false", ordinal, state, ordinal))
	}
	return strings.Join(lines, "\n")
}

// programs are stubs that print their arguments. A pod responds to the first probe only, and any longer wait ends the script.
var programs = map[string]string{
	"kvorum": `case "$*" in
  *"member list") [ -n "$MEMBERS" ] && echo "$MEMBERS" ;;
  "snapshot save"*) cp "${4#*=}/member/identity" "$3" ;;
  *"doctor -w json") echo "{\"incarnation\": \"${INCARNATION:-1d}\"}" ;;
  "snapshot restore"*) echo kvorum "$@" && mkdir -p "${4#*=}/member" && echo "restored $(cat "$3" 2>/dev/null)" >"${4#*=}/member/identity" ;;
  *) echo kvorum "$@" ;;
esac`,
	"timeout": `case "$4" in */blue-kvorum.prod.svc/*) exit ;; esac
echo timeout "$@"
asked=asked-$(echo "$4" | tr -c 'a-z0-9\n' -)
[ ! -e "$asked" ] && touch "$asked"`,
	"sleep": `[ "$1" = 1 ] || kill $PPID`,
}

// run runs the container's command, and returns the output of the programs above.
func run(t *testing.T, container corev1.Container, environment ...string) string {
	t.Helper()
	said, err := runIn(t, t.TempDir(), container, environment...)
	if err != nil {
		t.Fatalf("%v\n%s", err, said)
	}
	return said
}

func runIn(t *testing.T, volume string, container corev1.Container, environment ...string) (string, error) {
	t.Helper()
	path := t.TempDir()
	for name, script := range programs {
		check(t, os.WriteFile(filepath.Join(path, name), []byte("#!/bin/sh\n"+script+"\n"), 0o700))
	}
	command := exec.Command(container.Command[0], append(container.Command[1:], container.Args...)...)
	command.Dir = volume
	command.Env = append(environment, "PATH="+path+":"+os.Getenv("PATH"))
	said, err := command.CombinedOutput()
	return string(said), err
}

func same(t *testing.T, what string, got, want any) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Errorf("%s:\n got %v\nwant %v", what, got, want)
	}
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
