-- SPDX-License-Identifier: Apache-2.0
-- For wrk: one request again and again. With an argument, it is a POST with that body.
function init(arguments)
    if arguments[1] then wrk.method, wrk.body = "POST", arguments[1] end
end

function done(summary, latency)
    local errors = summary.errors.status + summary.errors.read + summary.errors.timeout
    print(summary.requests, errors, summary.duration, latency:percentile(50), latency:percentile(99))
end
