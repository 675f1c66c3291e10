-- SPDX-License-Identifier: Apache-2.0
-- For wrk with one thread: puts of 128 bytes under new keys at a signing gateway. The argument is a token.
local value = string.rep("v", 128)
local headers = {["Content-Type"] = "application/json"}
local count = 0

function init(arguments)
    headers["Authorization"] = "Bearer " .. arguments[1]
end

function request()
    count = count + 1
    local key = string.format("%08d%08d", math.random(0, 99999999), count)
    headers["Idempotency-Key"] = key
    return wrk.format("POST", "/v1/operations", headers, '{"op":"put","key":"' .. key .. '","value":"' .. value .. '"}')
end

function done(summary, latency)
    local errors = summary.errors.status + summary.errors.read + summary.errors.timeout
    print(summary.requests, errors, summary.duration, latency:percentile(50), latency:percentile(99))
end
