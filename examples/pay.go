// SPDX-License-Identifier: Apache-2.0
// Pays once through a gateway that signs (docs/guides/gateway.md). It needs only Go 1.16.
//
//	go run pay.go http://127.0.0.1:8080 TOKEN-FILE IDEMPOTENCY-KEY ACCOUNT UNITS
package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"strings"
	"time"
)

type transfer struct {
	Op     string      `json:"op"`
	To     string      `json:"to"`
	Amount json.Number `json:"amount"`
}

// send returns an error unless the outcome is settled.
func send(request *http.Request) (*http.Response, []byte, error) {
	request = request.Clone(request.Context())
	request.Body, _ = request.GetBody()
	answer, err := (&http.Client{Timeout: time.Minute}).Do(request)
	if err != nil {
		return nil, nil, err
	}
	defer answer.Body.Close()
	body, err := io.ReadAll(answer.Body)
	if answer.StatusCode == http.StatusTooManyRequests || answer.StatusCode >= 500 {
		err = fmt.Errorf("%s", body)
	} else if warning := answer.Header.Get("Creto-Warning"); warning != "" {
		err = fmt.Errorf("%s", warning)
	}
	return answer, body, err
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	if len(os.Args) != 6 {
		fmt.Fprintln(os.Stderr, "usage: pay URL TOKEN-FILE IDEMPOTENCY-KEY ACCOUNT UNITS")
		os.Exit(2)
	}
	token, err := os.ReadFile(os.Args[2])
	check(err)
	operation, err := json.Marshal(transfer{"transfer", os.Args[4], json.Number(os.Args[5])})
	check(err)
	request, err := http.NewRequest("POST", os.Args[1]+"/v1/operations", bytes.NewReader(operation))
	check(err)
	request.Header.Set("Authorization", "Bearer "+strings.TrimSpace(string(token)))
	request.Header.Set("Idempotency-Key", os.Args[3])
	request.Header.Set("Content-Type", "application/json")

	answer, body, err := send(request)
	for err != nil { // The same key pays at most once, however often it is sent.
		log.Print("trying again: ", err)
		time.Sleep(time.Second)
		answer, body, err = send(request)
	}
	if answer.Header.Get("Idempotent-Replayed") == "true" {
		log.Print("this is the outcome of an earlier request")
	}
	fmt.Printf("%d %s", answer.StatusCode, body)
	if answer.StatusCode != http.StatusOK {
		os.Exit(1)
	}
}
