import { describe, expect, it } from 'vitest'
import { describeStartProgress, withStartProgress } from './start-progress.ts'

const line = (text: string, more = ''): string =>
  `time="2026-11-21T09:42:03Z" level=info msg=${JSON.stringify(text)}${more}`

/** Uninformative lines from k3s v1.36. Any of them can be the last line for minutes. */
const NOISE = [
  line('Run: k3s kubectl'),
  line('Event occurred', ' kind=Node logger=k3s message="Node and CA certificates are OK"'),
  line('Sending HTTP/1.1 503 response to 127.0.0.1:34206: runtime core not ready'),
  line('Polling for API server readiness: GET /readyz failed: unknown'),
  '{"level":"info","caller":"etcdserver/server.go:1152","msg":"of etcd"}',
  'I1121 without a message',
]

describe('k3s startup progress', () => {
  it.each([
    [
      'Waiting for other members to finish joining etcd cluster: etcdserver: too many learner members in cluster',
      'another server is joining, and etcd takes only one learner at a time',
    ],
    [
      'Waiting for other members to finish joining etcd cluster: etcdserver: unhealthy cluster',
      'etcd accepts no new member until all voters have been connected for a while',
    ],
    [
      'Waiting for other members to finish joining etcd cluster',
      'other servers have to finish joining first',
    ],
    [
      'Failed to test etcd connection: this server has not yet been promoted from learner to voting member',
      'its etcd member is still a learner, waiting to become a voter',
    ],
    [
      'Failed to test etcd connection: failed to get etcd status: desc = "dial tcp 127.0.0.1:2379: connect: connection refused"',
      "its etcd isn't responding yet; when it joins, it first has to hear from the others on TCP 2380",
    ],
    [
      'Waiting to retrieve agent configuration; server is not ready: connection refused',
      "its k3s server isn't ready yet",
    ],
    ['Preparing data dir /var/lib/rancher/k3s/data/e53722aa', 'unpacking its files'],
    ['Starting etcd for new cluster, cluster-reset=false', 'starting etcd'],
    ['ETCD server is now running', 'waiting for its API server'],
    ['Importing images from /var/lib/rancher/k3s/agent/images/a.tar.zst', 'importing images from a.tar.zst'],
  ])('the k3s startup stage is recognised from the log line: %s', (text, words) => {
    expect(describeStartProgress([line('Adding member two'), line(text), ...NOISE])).toBe(words)
  })

  it('routine k3s log lines add no startup stage to the progress message', () => {
    expect(describeStartProgress(NOISE)).toBe('')
    expect(withStartProgress('k3s is starting', NOISE)).toBe('k3s is starting')
    expect(withStartProgress('k3s is starting', [line('Adding member two')])).toBe(
      'k3s is starting: joining etcd',
    )
  })
})
