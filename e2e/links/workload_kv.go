package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"

	clientv3 "go.etcd.io/etcd/client/v3"
)

func (g *group) put(ctx context.Context, c *client, slot int) error {
	_, err := c.Put(ctx, g.key(slot), g.value(g.ValueBytes))
	return err
}

// txn writes several keys under a condition that holds.
func (g *group) txn(ctx context.Context, c *client, slot int) error {
	puts := make([]clientv3.Op, g.Keys)
	for i := range puts {
		puts[i] = clientv3.OpPut(g.key(slot*g.Keys+i), g.value(g.ValueBytes))
	}
	response, err := c.Txn(ctx).If(clientv3.Compare(clientv3.Version(g.prefix), "=", 0)).Then(puts...).Commit()
	if err == nil && !response.Succeeded {
		return errors.New("the comparison has failed")
	}
	return err
}

func (g *group) list(ctx context.Context, c *client, _ int) error {
	response, err := c.Get(ctx, g.prefix, clientv3.WithPrefix())
	if err != nil {
		return err
	}
	return g.expectAllKeys(len(response.Kvs))
}

func (g *group) listStreamed(ctx context.Context, c *client, _ int) error {
	stream, err := c.GetStream(ctx, g.prefix, clientv3.WithPrefix())
	if err != nil {
		return err
	}
	keys := 0
	for response := range stream {
		if err := response.Err(); err != nil {
			return err
		}
		keys += len(response.Kvs)
	}
	return g.expectAllKeys(keys)
}

func (g *group) expectAllKeys(keys int) error {
	if keys != g.Keys {
		return fmt.Errorf("received %d of %d keys", keys, g.Keys)
	}
	return nil
}

// backup downloads the store, as 'etcdctl snapshot save' does.
func (g *group) backup(ctx context.Context, c *client, _ int) error {
	response, err := c.SnapshotWithVersion(ctx)
	if err != nil {
		return err
	}
	defer response.Snapshot.Close()
	bytes, err := io.Copy(io.Discard, response.Snapshot)
	if err == nil && bytes < int64(g.Keys*g.ValueBytes) {
		return errors.New("the backup is smaller than its values")
	}
	return err
}

func (g *group) gatewayPut(ctx context.Context, c *client, slot int) error {
	request := map[string][]byte{"key": []byte(g.key(slot)), "value": []byte(g.value(g.ValueBytes))}
	_, err := c.request(ctx, http.MethodPost, "/v3/kv/put", toJSON(request))
	return err
}

func (g *group) gatewayList(ctx context.Context, c *client, _ int) error {
	request := map[string][]byte{"key": []byte(g.prefix), "range_end": []byte(clientv3.GetPrefixRangeEnd(g.prefix))}
	body, err := c.request(ctx, http.MethodPost, "/v3/kv/range", toJSON(request))
	if err != nil {
		return err
	}
	var response struct{ Kvs []struct{} }
	if err := json.Unmarshal(body, &response); err != nil {
		return err
	}
	return g.expectAllKeys(len(response.Kvs))
}
