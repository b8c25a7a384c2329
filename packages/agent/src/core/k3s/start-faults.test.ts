import { describe, expect, it } from 'vitest'
import { lastLogMessage, findK3sStartFault } from './start-faults.ts'

const line = (level: string, text: string): string =>
  `time="2026-11-21T09:42:03Z" level=${level} msg="${text}"`
const NOISE = [
  line('info', 'Starting k3s v1.36.2+k3s1 (af977adf)'),
  line('warning', 'Cluster CA certificate is not trusted by the host CA bundle'),
]
const prepare = 'Error: preparing server: failed to bootstrap cluster data:'

/** Lines that a server logs repeatedly while it waits to join etcd. */
const WAITING = [
  'Waiting for other members to finish joining etcd cluster: etcdserver: too many learner members in cluster',
  'Waiting for other members to finish joining etcd cluster: etcdserver: unhealthy cluster',
  'Failed to test etcd connection: this server has not yet been promoted from learner to voting member',
  'Failed to test etcd connection: failed to get etcd status: rpc error: dial tcp 127.0.0.1:2379: connect: connection refused',
]

describe('findK3sStartFault', () => {
  it.each([
    [
      'k3s.token',
      line(
        'fatal',
        `${prepare} failed to check if bootstrap data has been initialized: failed to validate token: token CA hash does not match the Cluster CA certificate hash: aa != bb`,
      ),
    ],
    ['k3s.token', line('fatal', `${prepare} not authorized`)],
    ['k3s.token', line('fatal', 'Error: --token is required')],
    [
      'k3s.token',
      line('fatal', `${prepare} bootstrap data already found and encrypted with different token`),
    ],
    [
      'k3s.bootstrap-cut',
      line(
        'fatal',
        `${prepare} failed to reconcile with local datastore: no bootstrap data found in datastore - check server token value and verify datastore integrity`,
      ),
    ],
    [
      'k3s.bootstrap-cut',
      line(
        'fatal',
        `${prepare} failed to reconcile with local datastore: failed to create temporary datastore client: failed to read consistent index`,
      ),
    ],
    ['k3s.start', line('fatal', "yaml: line 1: did not find expected ',' or ']'")],
    [
      'k3s.mismatch',
      line(
        'fatal',
        `${prepare} failed to validate server configuration: critical configuration value mismatch between servers`,
      ),
    ],
    [
      'k3s.node-name',
      line(
        'error',
        String.raw`Shutdown request received: \"etcd cluster join failed: duplicate node name found, please use a unique name for this node\"`,
      ),
    ],
    [
      'k3s.removed',
      '{"level":"warn","ts":"t","caller":"etcdserver/server.go:863","msg":"server error","error":"the member has been permanently removed from the cluster"}',
    ],
    [
      'k3s.removed',
      line('info', 'This node has been removed from the cluster - please restart k3s to rejoin the cluster'),
    ],
    [
      'k3s.start',
      line(
        'error',
        String.raw`Shutdown request received: \"kubelet exited: failed to validate kubelet configuration, error: kubelet is configured to not run on a host using cgroup v1.\"`,
      ),
    ],
    [
      'k3s.start',
      'E1121 15:11:38.147452    1921 kubelet.go:1649] "Failed to start ContainerManager" err="invalid kernel flag: kernel/panic, expected value: 10, actual value: 0"',
    ],
    ['k3s.port', line('fatal', 'starting kubernetes: listen tcp :6443: bind: address already in use')],
  ] as const)('the k3s startup failure %s is detected from a single unambiguous log line', (code, fatal) => {
    expect(findK3sStartFault([...NOISE, fatal])).toMatchObject({ code, line: fatal })
  })

  it.each([
    [
      'k3s.token',
      line(
        'info',
        'Waiting to retrieve agent configuration; server is not ready: failed to retrieve configuration from server: not authorized',
      ),
    ],
    [
      'k3s.start',
      line(
        'info',
        'Waiting to retrieve agent configuration; server is not ready: serving-kubelet.crt: Node password rejected, duplicate hostname',
      ),
    ],
    [
      'k3s.unreached',
      line('fatal', `${prepare} failed to get CA certs: dial tcp 10.0.0.9:6443: connect: no route to host`),
    ],
    [
      'k3s.unreached',
      line(
        'fatal',
        String.raw`${prepare} Get \"https://10.0.0.9:6443/v1-k3s/server-bootstrap\": dial tcp 10.0.0.9:6443: connect: no route to host`,
      ),
    ],
    [
      'k3s.start',
      line(
        'fatal',
        `${prepare} failed to reconcile with local datastore: dial tcp 127.0.0.1:2399: connect: connection refused`,
      ),
    ],
    ['k3s.start', line('fatal', 'starting kubernetes: something new')],
  ] as const)(
    'the k3s startup failure %s is detected from an ambiguous log line only once it repeats',
    (code, vague) => {
      expect(findK3sStartFault([vague, ...NOISE, vague])).toBeNull()
      expect(findK3sStartFault([vague, ...NOISE, vague, vague])).toMatchObject({ code })
    },
  )

  it('a k3s component exiting counts as a startup failure only after it is logged twice', () => {
    const ended = line('error', String.raw`Shutdown request received: \"flannel exited: no such device\"`)
    expect(findK3sStartFault([...NOISE, ended])).toBeNull()
    expect(findK3sStartFault([ended, ...NOISE, ended])).toMatchObject({ code: 'k3s.start' })
    expect(
      findK3sStartFault([
        line('info', 'Shutdown request received'),
        line('info', 'Shutdown request received'),
      ]),
    ).toBeNull()
    expect(lastLogMessage([ended])).toBe('Shutdown request received: "flannel exited: no such device"')
  })

  it("log lines of a k3s that is only waiting don't count as a startup failure", () => {
    expect(
      findK3sStartFault([
        ...NOISE,
        line('info', 'Waiting for API server to become available'),
        'I1121 09:40:03.388305 103 iptables.go:101] not authorized',
      ]),
    ).toBeNull()
    const joining = WAITING.map((text) => line('info', text))
    expect(
      findK3sStartFault([
        ...NOISE,
        ...Array.from({ length: 99 }, () => joining).flat(),
        line('warning', 'Skipping cluster configuration validation: not authorized'),
      ]),
    ).toBeNull()
  })

  it('a k3s configuration mismatch error names the settings that differ between servers', () => {
    const warned = ['disable-helm-controller', 'ClusterIPRange.IP.slice[13]', 'disable-helm-controller'].map(
      (flag) => line('warning', `critical configuration mismatched: ${flag}`),
    )
    const fatal = line(
      'fatal',
      `${prepare} failed to validate server configuration: critical configuration value mismatch between servers`,
    )
    expect(findK3sStartFault([...NOISE, ...warned, fatal])?.explanation).toBe(
      'settings differ that must be the same on all servers (disable-helm-controller, ClusterIPRange.IP.slice[13])',
    )
  })

  it('a failed etcd join counts as a startup failure only after it is logged twice', () => {
    const failed = line(
      'error',
      String.raw`Shutdown request received: \"etcd cluster join failed: rpc error: code = Unavailable\"`,
    )
    expect(findK3sStartFault([...NOISE, failed])).toBeNull()
    expect(findK3sStartFault([failed, ...NOISE, failed])).toMatchObject({
      code: 'k3s.join',
      explanation: "etcd doesn't accept it as a member",
    })
  })
})

describe('lastLogMessage', () => {
  it('returns the last log message, truncated to 200 characters', () => {
    expect(lastLogMessage([...NOISE, 'I1121 without a message'])).toBe(
      'Cluster CA certificate is not trusted by the host CA bundle',
    )
    expect(lastLogMessage([line('info', 'x'.repeat(300))])).toHaveLength(200)
    expect(lastLogMessage([])).toBe('')
  })
})
