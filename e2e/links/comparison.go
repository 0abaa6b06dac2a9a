package main

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// A comparer runs cases on both servers.
type comparer struct {
	launcher, etcdDir string
	logs              string
	cache             string // of etcd's results; empty for none
	keepLogs          bool   // even of cases that pass
}

// compare runs a case, and returns its verdict and the text to print: a table row, and details unless the case has passed.
func (c comparer) compare(testCase Case) (Verdict, string) {
	start := time.Now()
	dir := filepath.Join(c.logs, testCase.Name)
	verdict, summary, details, err := c.judge(testCase, dir)
	if err != nil {
		verdict, details = Failed, append(details, err.Error())
	}
	text := fmt.Sprintf("| %s | %s | %.0f |\n", testCase.Name, strings.Join(append([]string{string(verdict)}, summary...), "; "), secondsSince(start))
	if verdict != Passed {
		details = append(append(strings.Split(testCase.String(), "\n"), details...), "logs: "+dir)
		text += "    " + strings.Join(details, "\n    ") + "\n"
	}
	if verdict == Passed && !c.keepLogs {
		_ = os.RemoveAll(dir)
	}
	return verdict, text
}

// judge runs etcd, and then Kvorum if the case counts.
func (c comparer) judge(testCase Case, dir string) (verdict Verdict, summary, details []string, err error) {
	if err := os.RemoveAll(dir); err != nil {
		return Failed, nil, nil, err
	}
	if err := writeJSON(filepath.Join(dir, "case.json"), testCase); err != nil {
		return Failed, nil, nil, err
	}
	spec := func(server Server) TrialSpec {
		return TrialSpec{testCase, server, c.launcher, c.etcdDir, filepath.Join(dir, strings.ToLower(string(server)))}
	}
	etcd, err := c.runCached(spec(Etcd))
	if err != nil {
		return Failed, nil, nil, err
	}
	summary = []string{"etcd: " + etcd.String()}
	if !etcdFinishes(testCase, etcd) {
		return Inconclusive, summary, prefixed("etcd: ", mostFrequent(etcd.Faults)), nil
	}
	kvorum, err := runInSandbox(spec(Kvorum))
	if err != nil {
		return Failed, summary, nil, err
	}
	summary = append(summary, "Kvorum: "+kvorum.String())
	if found := violations(testCase, etcd, kvorum); len(found) > 0 {
		retried := prefixed("Kvorum, retryable: ", mostFrequent(kvorum.Retryable))
		return Failed, summary, append(prefixed("Kvorum: ", found), retried...), nil
	}
	return Passed, summary, nil, nil
}

// runCached returns an earlier result of exactly this case, or runs it. Only results that count are kept, because a busy
// machine may have spoiled the others.
func (c comparer) runCached(spec TrialSpec) (Result, error) {
	if c.cache == "" {
		return runInSandbox(spec)
	}
	digest := sha256.Sum256(toJSON(spec.Case))
	file := filepath.Join(c.cache, fmt.Sprintf("%s-%x.json", spec.Case.Name, digest[:6]))
	var cached Result
	if readJSON(file, &cached) == nil {
		return cached, nil
	}
	result, err := runInSandbox(spec)
	if err == nil && etcdFinishes(spec.Case, result) {
		err = writeJSON(file, result)
	}
	return result, err
}

func prefixed(prefix string, lines []string) []string {
	for i := range lines {
		lines[i] = prefix + lines[i]
	}
	return lines
}

// toJSON encodes one of this program's own types, which cannot fail.
func toJSON(value any) []byte {
	encoded, err := json.MarshalIndent(value, "", "  ")
	if err != nil {
		panic(err)
	}
	return encoded
}

func writeJSON(file string, value any) error {
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return err
	}
	return os.WriteFile(file, toJSON(value), 0o644)
}

func readJSON(file string, value any) error {
	content, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	return json.Unmarshal(content, value)
}
