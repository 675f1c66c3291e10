-- SPDX-License-Identifier: Apache-2.0
-- For wrk: puts of 128 bytes under random keys. The argument is how many a request has.
local value = string.rep("QUJD", 42) .. "QUI="
local puts

local function put()
    local key = string.format("%08d%08d", math.random(0, 99999999), math.random(0, 99999999))
    return '{"key":"' .. key .. '","value":"' .. value .. '"}'
end

function init(arguments)
    puts = tonumber(arguments[1])
end

function request()
    if puts == 1 then return wrk.format("POST", "/v3/kv/put", nil, put()) end
    local list = {}
    for i = 1, puts do list[i] = '{"requestPut":' .. put() .. '}' end
    return wrk.format("POST", "/v3/kv/txn", nil, '{"success":[' .. table.concat(list, ",") .. ']}')
end

function done(summary, latency)
    local errors = summary.errors.status + summary.errors.read + summary.errors.timeout
    print(summary.requests, errors, summary.duration, latency:percentile(50), latency:percentile(99))
end
