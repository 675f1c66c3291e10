// SPDX-License-Identifier: Apache-2.0

// tlog URL POLICY RECEIPT...: checks receipts, and the tiles of a running node, with Go's sumdb. $OPENSSL verifies
// the cosignatures.
package main

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"

	"golang.org/x/mod/sumdb/note"
	"golang.org/x/mod/sumdb/tlog"
)

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func fetch(path string) []byte {
	answer := must(http.Get(os.Args[1] + "/tlog/" + path))
	defer answer.Body.Close()
	return must(io.ReadAll(answer.Body))
}

type tiles struct{}

func (tiles) Height() int                     { return 8 }
func (tiles) SaveTiles([]tlog.Tile, [][]byte) {}
func (tiles) ReadTiles(list []tlog.Tile) (data [][]byte, err error) {
	for _, tile := range list {
		data = append(data, fetch(strings.Replace(tile.Path(), "/8/", "/", 1)))
	}
	return
}

func parseHead(text string) (string, tlog.Tree) {
	lines := strings.Split(text, "\n")
	return lines[0], tlog.Tree{N: must(strconv.ParseInt(lines[1], 10, 64)), Hash: must(tlog.ParseHash(lines[2]))}
}

type cosigner struct {
	name string
	key  []byte // begins with its type
}

func (c cosigner) Name() string { return c.name }
func (c cosigner) KeyHash() uint32 {
	hash := sha256.Sum256(append([]byte(c.name+"\n"), c.key...))
	return binary.BigEndian.Uint32(hash[:])
}

func (c cosigner) Verify(text, signature []byte) bool {
	const keyInfo = "\x30\x82\x05\x32\x30\x0b\x06\x09\x60\x86\x48\x01\x65\x03\x04\x03\x11\x03\x82\x05\x21\x00"
	origin, tree := parseHead(string(text))
	message := bytes.NewBufferString("subtree/v1\n\x00")
	for _, part := range []any{uint8(len(c.name)), []byte(c.name), signature[:8], uint8(len(origin)),
		[]byte(origin), uint64(0), tree} {
		check(binary.Write(message, binary.BigEndian, part))
	}
	check(os.WriteFile("message", message.Bytes(), 0600))
	check(os.WriteFile("signature", signature[8:], 0600))
	check(os.WriteFile("key.der", append([]byte(keyInfo), c.key[1:]...), 0600))
	words := strings.Fields("pkeyutl -verify -pubin -inkey key.der -in message -sigfile signature")
	return exec.Command(os.Getenv("OPENSSL"), words...).Run() == nil
}

func openHead(text []byte) tlog.Tree {
	var known []note.Verifier
	policy := string(must(os.ReadFile(os.Args[2])))
	for _, key := range regexp.MustCompile(`(creto/[^+ ]+)\+\w{8}\+(\S+)`).FindAllStringSubmatch(policy, -1) {
		known = append(known, cosigner{key[1], must(base64.StdEncoding.DecodeString(key[2]))})
	}
	signed := must(note.Open(text, note.VerifierList(known...)))
	fmt.Print(len(signed.Sigs), " signatures, ")
	_, tree := parseHead(signed.Text)
	return tree
}

func checkReceipt(text string) tlog.Tree {
	claim, head, _ := strings.Cut(text, "\n\n")
	words, tree := strings.Fields(claim), openHead([]byte(head))
	var path tlog.RecordProof
	for _, hash := range words[5:] {
		path = append(path, must(tlog.ParseHash(hash)))
	}
	leaf := must(base64.StdEncoding.DecodeString(words[2]))[:86]
	check(tlog.CheckRecord(path, tree.N, tree.Hash, must(strconv.ParseInt(words[4], 10, 64)), tlog.RecordHash(leaf)))
	return tree
}

func main() {
	now := openHead(fetch("checkpoint"))
	hashes := tlog.TileHashReader(now, tiles{})
	for _, file := range os.Args[3:] {
		then := checkReceipt(string(must(os.ReadFile(file))))
		check(tlog.CheckTree(must(tlog.ProveTree(now.N, then.N, hashes)), now.N, now.Hash, then.N, then.Hash))
	}
	entries := fetch("tile/entries/000")
	for i := int64(0); i < 256; i++ {
		end := 2 + binary.BigEndian.Uint16(entries)
		path := must(tlog.ProveRecord(now.N, i, hashes))
		check(tlog.CheckRecord(path, now.N, now.Hash, i, tlog.RecordHash(entries[2:end])))
		entries = entries[end:]
	}
	fmt.Println("one log")
}
