// SPDX-License-Identifier: Apache-2.0
// Pays once through a gateway that signs (docs/guides/gateway.md). It needs only Java 11.
//   java Pay.java http://127.0.0.1:8080 TOKEN-FILE IDEMPOTENCY-KEY ACCOUNT UNITS
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

public class Pay {
    public static void main(String[] words) throws IOException, InterruptedException {
        if (words.length != 5 || !words[3].matches("[0-9a-f]{64}")) {
            System.err.println("usage: java Pay.java URL TOKEN-FILE IDEMPOTENCY-KEY ACCOUNT UNITS");
            System.exit(2);
        }
        String transfer = String.format(
                "{\"op\":\"transfer\",\"to\":\"%s\",\"amount\":%s}", words[3], Long.parseLong(words[4]));
        HttpRequest request = HttpRequest.newBuilder(URI.create(words[0] + "/v1/operations"))
                .header("Authorization", "Bearer " + Files.readString(Path.of(words[1])).strip())
                .header("Idempotency-Key", words[2])
                .header("Content-Type", "application/json")
                .timeout(Duration.ofSeconds(60))
                .POST(HttpRequest.BodyPublishers.ofString(transfer))
                .build();
        HttpClient client = HttpClient.newHttpClient();
        while (true) { // The same key pays at most once, however often it is sent.
            try {
                HttpResponse<String> answer = client.send(request, HttpResponse.BodyHandlers.ofString());
                System.out.print(answer.statusCode() + " " + answer.body());
                if (answer.headers().firstValue("Idempotent-Replayed").isPresent()) {
                    System.err.println("this is the outcome of an earlier request");
                }
                String warning = answer.headers().firstValue("Creto-Warning").orElse("");
                if (!warning.isEmpty()) {
                    System.err.println("not settled, trying again: " + warning);
                } else if (answer.statusCode() != 429 && answer.statusCode() < 500) {
                    System.exit(answer.statusCode() == 200 ? 0 : 1);
                }
            } catch (IOException failure) {
                System.err.println("no answer, trying again: " + failure);
            }
            Thread.sleep(1000);
        }
    }
}
