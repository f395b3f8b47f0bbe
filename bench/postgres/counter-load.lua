-- Each request increments the next of 10,000 counters, so that no two of them wait for one row. Prints the figures as
-- one line of JSON.
local COUNTERS = 10000
local requests = {}
local last = 0

function init()
  for at = 1, COUNTERS do
    requests[at] = wrk.format("POST", "/counter/" .. at)
  end
end

function request()
  last = last % COUNTERS + 1
  return requests[last]
end

function done(summary, latency)
  local errors = summary.errors
  local failed = errors.connect + errors.read + errors.write + errors.status + errors.timeout
  io.write(string.format(
    '{"requests":%d,"elapsedMs":%.3f,"p50Ms":%.3f,"p99Ms":%.3f,"failed":%d}\n',
    summary.requests, summary.duration / 1000, latency:percentile(50) / 1000, latency:percentile(99) / 1000, failed
  ))
end
