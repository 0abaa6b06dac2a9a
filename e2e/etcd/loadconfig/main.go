// Loadconfig reports what etcd makes of a configuration, without starting a member. It reads one launch per line from stdin,
// and answers each with one line. A launch is a list of flags and NAME=value variables, separated by tabs. The answer is a list
// of name=value facts in the same form, or "error=" and the reason that etcd would exit.
package main

import (
	"bufio"
	"cmp"
	"flag"
	"fmt"
	"io"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	"go.etcd.io/etcd/pkg/v3/flags"
	"go.etcd.io/etcd/server/v3/embed"
)

func main() {
	launches := bufio.NewScanner(os.Stdin)
	for launches.Scan() {
		config, err := load(strings.Split(launches.Text(), "\t"))
		if err != nil {
			fmt.Printf("error=%q\n", err)
			continue
		}
		fmt.Println(strings.Join(describe(config), "\t"))
	}
}

// load combines etcd's loaders as its main package does, which does not export that step.
func load(launch []string) (*embed.Config, error) {
	os.Clearenv()
	var arguments []string
	for _, word := range launch {
		if strings.HasPrefix(word, "-") {
			arguments = append(arguments, word)
		} else if name, value, ok := strings.Cut(word, "="); ok {
			os.Setenv(name, value)
		}
	}
	config := embed.NewConfig()
	set := flag.NewFlagSet("etcd", flag.ContinueOnError)
	set.SetOutput(io.Discard)
	config.AddFlags(set)
	file := set.String("config-file", "", "")
	if err := set.Parse(arguments); err != nil {
		return nil, err
	}
	if path := cmp.Or(*file, os.Getenv("ETCD_CONFIG_FILE")); path != "" {
		return embed.ConfigFromFile(path)
	}
	if err := flags.SetFlagsFromEnv(nil, "ETCD", set); err != nil {
		return nil, err
	}
	config.ListenClientUrls = flags.UniqueURLsFromFlag(set, "listen-client-urls")
	config.ListenPeerUrls = flags.UniqueURLsFromFlag(set, "listen-peer-urls")
	config.PeerTLSInfo.AllowedCNs = flags.StringsFromFlag(set, "peer-cert-allowed-cn")
	return config, config.Validate()
}

func describe(config *embed.Config) []string {
	data := cmp.Or(config.Dir, config.Name+".etcd")
	return []string{
		"data=" + filepath.Clean(data),
		"log=" + filepath.Clean(cmp.Or(config.WalDir, filepath.Join(data, "member", "wal"))),
		fmt.Sprintf("members=%d", strings.Count(config.InitialCluster, ",")+1),
		"clients=" + describeTLS(config.ListenClientUrls, config.ClientTLSInfo, config.TlsMinVersion),
		"peers=" + describeTLS(config.ListenPeerUrls, config.PeerTLSInfo, config.TlsMinVersion),
	}
}

// describeTLS says whom a listener admits. etcd requires a certificate if either a CA or client-cert-auth is set.
func describeTLS(urls []url.URL, tls transport.TLSInfo, minVersion string) string {
	if !slices.ContainsFunc(urls, func(u url.URL) bool { return u.Scheme == "https" }) {
		return "plaintext"
	}
	return fmt.Sprintf("cert %s, key %s, CA %s, required %t, names %s, TLS 1.3 only %t", tls.CertFile, tls.KeyFile, tls.TrustedCAFile,
		tls.ClientCertAuth || tls.TrustedCAFile != "", strings.Join(tls.AllowedCNs, ","), minVersion == "TLS1.3")
}
