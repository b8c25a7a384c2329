import { describe, expect, it } from 'vitest'
import { lastLogMessage, messageOf } from './log-lines.ts'
import { findK3sStartFault, isWaitingForEtcd } from './start-faults.ts'

const line = (level: string, text: string): string =>
  `time="2026-11-21T09:42:03Z" level=${level} msg="${text}"`
const NOISE = [
  line('info', 'Starting k3s v1.36.2+k3s1 (af977adf)'),
  line('warning', 'Cluster CA certificate is not trusted by the host CA bundle'),
]
const prepare = 'Error: preparing server: failed to bootstrap cluster data:'
const WRONG_CA = String.raw`CA cert validation failed: Get \"https://127.0.0.1:6444/cacerts\": tls: failed to verify certificate: x509: certificate signed by unknown authority`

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
      'an agent',
      line('error', `Failed to validate connection to cluster at https://10.0.0.11:6443: ${WRONG_CA}`),
    ],
    ['a server', line('fatal', `${prepare} failed to validate token: ${WRONG_CA}`)],
  ])(
    "a token with another CA fails the step of %s once k3s has kept refusing the server's certificate",
    (_, text) => {
      expect(findK3sStartFault([...NOISE, text])).toBeNull()
      expect(findK3sStartFault([...NOISE, text, text, text])).toMatchObject({
        reason: 'CAMismatch',
        code: 'k3s.token',
      })
    },
  )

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
    expect(findK3sStartFault([...NOISE, fatal])).toMatchObject({ code, message: messageOf(fatal) })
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
      expect(findK3sStartFault([...NOISE, vague, vague])).toBeNull()
      expect(findK3sStartFault([...NOISE, vague, vague, vague])).toMatchObject({ code })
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
    expect(findK3sStartFault([...NOISE, ...warned, fatal])?.subject).toBe(
      'disable-helm-controller, ClusterIPRange.IP.slice[13]',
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
      reason: 'EtcdJoinFailed',
    })
  })
})

const START = 'Starting k3s.service - Lightweight Kubernetes, server (k3s)...'
const STOP = 'Stopping k3s.service - Lightweight Kubernetes, server (k3s)...'
const RESTART = 'k3s.service: Scheduled restart job, restart counter is at 1.'
const KILLED = 'k3s.service: Main process exited, code=killed, status=9/KILL'
const fatalLine = (text: string): string => line('fatal', `Error: ${text}`)
const shutdown = (text: string): string =>
  `level=error msg=${JSON.stringify(`Shutdown request received: ${JSON.stringify(text)}`)}`
const notReady = (text: string): string =>
  line('info', `Waiting to retrieve agent configuration; server is not ready: ${text}`)
const PORT = fatalLine('listen tcp :6443: bind: address already in use')

describe('the cause of a k3s that is down', () => {
  it.each([
    ['OutOfMemory', "k3s.service: Failed with result 'oom-kill'."],
    [
      'InotifyExhausted',
      'E1121 15:11:38.147452 1921 kubelet.go:1] "Failed to start cAdvisor" err="inotify_init: too many open files"',
    ],
    ['DiskFull /var/lib/rancher/k3s', fatalLine('write state.db-wal: no space left on device')],
    ['DiskReadOnly /var/lib/rancher/k3s', fatalLine('open server/token: read-only file system')],
    [
      'DataNotExecutable',
      fatalLine('exec /var/lib/rancher/k3s/data/e5/bin/k3s-agent failed: permission denied'),
    ],
    ['DataNotExecutable', fatalLine('Error: exec: \\"k3s-agent\\": executable file not found in $PATH')],
    [
      'BinaryDamaged /usr/local/bin/k3s',
      'k3s.service: Failed to execute /usr/local/bin/k3s: Exec format error',
    ],
    ['PortInUse port 6443', PORT],
    ['PortInUse one of its ports', fatalLine('address already in use')],
    ['NoDefaultRoute', fatalLine('no default routes found in /proc/net/route')],
    ['InterfaceMissing eth9', fatalLine('interface eth9 does not have a correct global unicast ip')],
    ['NodeAddressMissing', fatalLine('listen tcp 10.0.0.11:2380: bind: cannot assign requested address')],
    ['CgroupsUnusable', fatalLine('failed to find memory cgroup (v2)')],
    [
      'DatastoreDamaged',
      '{"level":"fatal","ts":"t","msg":"failed to read WAL, cannot be repaired","error":"walpb: crc mismatch"}',
    ],
    [
      'FilesNewerThanDatastore /a.crt, /b.key',
      line('fatal', '/a.crt, /b.key newer than datastore and could cause a cluster outage.'),
    ],
    ['SettingsMismatch some settings', fatalLine('critical configuration value mismatch between servers')],
    [
      'InvalidOption the option --true',
      shutdown('kubelet exited: failed to parse kubelet flag: unknown flag: --true'),
    ],
    [
      'InvalidOption the option --max-pods',
      shutdown('kubelet exited: invalid argument "x" for "--max-pods" flag: bad'),
    ],
    [
      'InvalidOption the option --cluster-cidr',
      fatalLine('invalid cluster-cidr 10.42: invalid CIDR address'),
    ],
    [
      'InvalidOption an option of the apiserver: plugin "A" is unknown',
      shutdown('apiserver exited: plugin "A" is unknown'),
    ],
    ['ContainerdFailing', shutdown('containerd exited: exit status 1')],
    ['CrashLoop panic: nil map', 'panic: nil map'],
    [`CrashLoop ${KILLED}`, KILLED],
    ['CrashLoop it logs no error', RESTART],
  ])('an exit is diagnosed as %s', (expected, error) => {
    const { reason, subject = '' } = findK3sStartFault([START, ...NOISE, error, RESTART, START], true) ?? {}
    expect(`${reason ?? ''} ${subject}`.trim()).toBe(expected)
  })

  it.each([
    [
      'DatastoreDamaged',
      'k3s.start',
      line('error', 'Failed to ping database connection: database disk image is malformed'),
    ],
    ['InvalidConfig', 'k3s.start', notReady('yaml: line 1: did not find expected node content')],
    [
      'CertificateExpired',
      null,
      notReady('x509: certificate has expired or is not yet valid: current time 2 is after 1'),
    ],
    [
      'CertificateNotYetValid',
      null,
      notReady('x509: certificate has expired or is not yet valid: current time 1 is before 2'),
    ],
    [
      'ServerUnreachable',
      null,
      line('error', 'Failed to validate connection to cluster: failed to get CA certs: EOF'),
    ],
  ])('an error that k3s keeps retrying is diagnosed as %s', (reason, code, error) => {
    expect(findK3sStartFault([START, error, error, error])).toMatchObject({ reason, code })
    expect(findK3sStartFault([START, error, error, error, line('info', 'k3s is up and running')])).toBeNull()
  })

  it('the error of an earlier process is ignored once a newer one has failed', () => {
    const lines = [START, PORT, RESTART, START, KILLED, RESTART, START]
    expect(findK3sStartFault(lines)).toBeNull()
    expect(findK3sStartFault(lines, true)?.reason).toBe('CrashLoop')
  })

  it('errors before and during a requested stop are ignored', () => {
    expect(findK3sStartFault([START, PORT, START, STOP, PORT], true)).toBeNull()
    expect(findK3sStartFault([START, PORT, START, STOP, PORT, START], true)).toBeNull()
  })

  it('a server waits for etcd until its member runs or the process exits', () => {
    const waiting = [START, line('info', WAITING[3] ?? '')]
    const later = [[], [line('info', 'ETCD server is now running')], [KILLED], [START]]
    expect(later.map((more) => isWaitingForEtcd([...waiting, ...more]))).toEqual([true, false, false, false])
    expect(isWaitingForEtcd([])).toBe(false)
  })
})

it.each([
  ['UnitCommandFailing', 'k3s.service: Control process exited, code=exited, status=1/FAILURE'],
  ['UnitCommandFailing', 'k3s.service: Main process exited, code=exited, status=217/USER'],
  ['CrashLoop', 'k3s.service: Main process exited, code=exited, status=255/EXCEPTION'],
  [
    'DatastoreLocked',
    line('fatal', 'Error: preparing server: creating storage endpoint: database is locked'),
  ],
])('three starts give %s if each ends with %s', (reason, last) => {
  const start = ['Starting k3s.service - Lightweight Kubernetes...', last]
  expect(findK3sStartFault(start)).toBeNull()
  expect(findK3sStartFault([...start, ...start, ...start])?.reason).toBe(reason)
})

it("an external database that doesn't answer is named while k3s retries", () => {
  const retry = line(
    'error',
    'Failed to ping database connection: dial tcp 127.0.0.1:3306: connection refused',
  )
  expect(findK3sStartFault([...NOISE, retry, retry, retry])?.reason).toBe('DatastoreUnreachable')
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
