import { existsSync, mkdirSync, readdirSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { HostIdSchema, K3S_LAYOUT, type StepParams, type TypedOrder } from '@drover/protocol'
import { executeStepOnFakeHost } from '@drover/test/contracts/step/execute-order.ts'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import {
  STEP_TEST_HOST_ID,
  fakeHostAt,
  orderForCase,
  STEP_TEST_PARAMS,
} from '@drover/test/contracts/step/step-case.ts'
import { readK3sEventLog, setK3sStartFailure } from '@drover/test/kit/fake-host/fake-host.ts'
import { simSystemctl } from '@drover/test/kit/fake-host/sim-systemd.ts'
import { updateHostState, readHostState } from '@drover/test/kit/fake-host/host-state.ts'
import { withHostOverrides } from '@drover/test/kit/fake-host/override-host.ts'
import { describe, expect, it } from 'vitest'
import { readEtcdMemberFact } from '../../facts/readers/etcd.ts'
import { interceptMutations } from '../../host/intercept-mutations.ts'

const fresh = createPreparedHostFactory()
const order = (change: Partial<StepParams<'k3s.start'>> = {}, place = 0): TypedOrder =>
  ({
    ...orderForCase('k3s.start', place),
    params: { ...STEP_TEST_PARAMS['k3s.start'], ...change },
  }) as TypedOrder
const fatal = (text: string): string =>
  `time="t" level=fatal msg="Error: preparing server: failed to bootstrap cluster data: ${text}"`
const INTERRUPTED_BOOTSTRAP = fatal(
  'failed to reconcile with local datastore: no bootstrap data found in datastore - check server token value and verify datastore integrity',
)
const JOIN = 'server: "https://10.0.0.12:6443"\nnode-name: one\nnode-ip: 10.0.0.11\n'
const writeDropIn = (root: string, text: string): void =>
  writeFileSync(`${root}/etc/rancher/k3s/config.yaml.d/50-drover.yaml`, text)

describe('k3s.start', () => {
  it.each([
    ['is of another incarnation', { incarnation: 2 }, 'order.claim'],
    ['would initialise a cluster although it was ordered to join one', { initialises: false }, 'k3s.seed'],
  ] as const)('refuses to start a k3s that %s', async (_name, change, code) => {
    const root = await fresh('k3s.start')
    expect(await executeStepOnFakeHost({ root, order: order(change) })).toMatchObject({
      type: 'FAILED',
      code,
      undone: 'nothing-to-undo',
    })
    expect(readK3sEventLog(root)).toEqual([])
  })

  it("only the host recorded as the cluster's first server may initialise the cluster", async () => {
    const root = await fresh('k3s.start')
    writeFileSync(
      `${root}/var/lib/drover/claim.json`,
      JSON.stringify({ cluster: 'home', incarnation: 1, seed: HostIdSchema.parse('h-bbbbbbbbbbbbbbbb') }),
    )
    expect(await executeStepOnFakeHost({ root, order: order() })).toMatchObject({
      type: 'FAILED',
      code: 'k3s.seed',
    })
    expect(STEP_TEST_HOST_ID).not.toBe('h-bbbbbbbbbbbbbbbb')
  })

  it('the k3s.start step refuses to initialise a cluster when the config names a server to join', async () => {
    const root = await fresh('k3s.start')
    writeDropIn(root, 'server: "https://10.0.0.12:6443"\n')
    expect(await executeStepOnFakeHost({ root, order: order() })).toMatchObject({
      type: 'FAILED',
      code: 'k3s.seed',
    })
    expect(await executeStepOnFakeHost({ root, order: order({ initialises: false }, 1) })).toMatchObject({
      type: 'DONE',
    })
    expect(readK3sEventLog(root)).toEqual(['start server'])
  })

  it("a first server that lost its data doesn't create a new cluster, but may join another server", async () => {
    const root = await fresh('k3s.start')
    writeFileSync(`${root}/var/lib/drover/k3s-was-active`, '')
    expect(await executeStepOnFakeHost({ root, order: order() })).toMatchObject({
      type: 'FAILED',
      code: 'k3s.data-gone',
      undone: 'nothing-to-undo',
    })
    writeDropIn(root, JOIN)
    expect(await executeStepOnFakeHost({ root, order: order({}, 1) })).toMatchObject({ type: 'DONE' })
    expect(readK3sEventLog(root)).toEqual(['start server'])
  })

  it("a first server with etcd data isn't started while its TLS directory is missing", async () => {
    const root = await fresh('k3s.start')
    mkdirSync(`${root}/var/lib/rancher/k3s/server/db/etcd/member`, { recursive: true })
    expect(await executeStepOnFakeHost({ root, order: order() })).toMatchObject({
      type: 'FAILED',
      code: 'k3s.tls-gone',
      undone: 'nothing-to-undo',
    })
    expect(readK3sEventLog(root)).toEqual([])
    mkdirSync(`${root}/var/lib/rancher/k3s/server/tls`)
    expect(await executeStepOnFakeHost({ root, order: order({}, 1) })).toMatchObject({ type: 'DONE' })
  })

  it('starts a first server that has data, even if its settings name another server', async () => {
    const root = await fresh('k3s.start')
    writeDropIn(root, JOIN)
    mkdirSync(`${root}/var/lib/rancher/k3s/server/db/etcd/member`, { recursive: true })
    expect(await executeStepOnFakeHost({ root, order: order() })).toMatchObject({ type: 'DONE' })
    expect(readK3sEventLog(root)).toEqual(['start server'])
  })

  it('restarts k3s for any settings change except the server URL', async () => {
    const root = await fresh('k3s.start')
    writeDropIn(root, JOIN)
    await executeStepOnFakeHost({ root, order: order({ initialises: false }, 1) })
    const begun = readK3sEventLog(root).length
    writeDropIn(root, JOIN.replace('10.0.0.12', '10.0.0.13'))
    expect(await executeStepOnFakeHost({ root, order: order({ initialises: false }, 2) })).toMatchObject({
      type: 'DONE',
    })
    expect(readK3sEventLog(root)).toHaveLength(begun)
    writeDropIn(root, JOIN.replace('one', 'other'))
    await executeStepOnFakeHost({ root, order: order({ initialises: false }, 3) })
    expect(readK3sEventLog(root).length).toBeGreaterThan(begun)
  })

  it.each(['missing', 'damaged'])(
    "the k3s.start step fails when the host's cluster membership record is %s",
    async (how) => {
      const root = await fresh('k3s.config')
      if (how === 'damaged') writeFileSync(`${root}/var/lib/drover/claim.json`, '{')
      expect(await executeStepOnFakeHost({ root, order: order() })).toMatchObject({
        type: 'FAILED',
        code: 'order.claim',
        message: `claim.json is ${how}`,
      })
    },
  )

  it('the k3s.start step fails before starting k3s when another process uses one of its ports', async () => {
    const root = await fresh('k3s.start')
    const row =
      '   0: 0100007F:192B 00000000:0000 0A 00000000:00000000 00:00000000 00000000     0        0 1 1 0 100 0 0 10 0'
    writeFileSync(`${root}/proc/net/tcp`, `  sl  local_address rem_address   st\n${row}\n`)
    expect(await executeStepOnFakeHost({ root, order: order() })).toMatchObject({
      type: 'FAILED',
      code: 'k3s.port',
      message: 'tcp/6443 is in use',
      undone: 'nothing-to-undo',
    })
  })

  it.each([
    ['k3s.token', fatal('token CA hash does not match the Cluster CA certificate hash: aa != bb')],
    [
      'k3s.mismatch',
      fatal('failed to validate server configuration: critical configuration value mismatch between servers'),
    ],
    ['k3s.unreached', fatal('failed to get CA certs: dial tcp 10.0.0.9:6443: connect: no route to host')],
  ])(
    'a fatal k3s log line fails the step with code %s, and k3s is stopped and disabled',
    async (code, line) => {
      const root = await fresh('k3s.start')
      setK3sStartFailure(root, line)
      const end = await executeStepOnFakeHost({ root, order: order() })
      expect(end).toMatchObject({ type: 'FAILED', code, undone: 'undone' })
      expect('evidence' in end ? end.evidence : '').toContain('level=fatal')
      expect(readHostState(root).units['k3s']).toMatchObject({ active: 'inactive', enabled: false })
      expect(existsSync(`${root}/var/lib/drover/k3s-started.json`)).toBe(false)
    },
  )

  it('k3s.start recovers from an interrupted first start by moving the unusable data away', async () => {
    const root = await fresh('k3s.start')
    setK3sStartFailure(root, INTERRUPTED_BOOTSTRAP)
    expect(await executeStepOnFakeHost({ root, order: order() })).toMatchObject({
      type: 'DONE',
      result: { cured: true },
    })
    const movedDirs = readdirSync(`${root}/var/lib/rancher/k3s/server`).filter((name) =>
      name.includes('.aside-'),
    )
    expect(movedDirs.toSorted()).toEqual([`db.aside-${order().id}`, `tls.aside-${order().id}`])
  })

  it('never resets the data of a host on which k3s was once active', async () => {
    const root = await fresh('k3s.start')
    writeFileSync(`${root}/var/lib/drover/k3s-was-active`, '')
    mkdirSync(`${root}/var/lib/rancher/k3s/server/db/etcd/member`, { recursive: true })
    mkdirSync(`${root}/var/lib/rancher/k3s/server/tls`)
    setK3sStartFailure(root, INTERRUPTED_BOOTSTRAP)
    expect(await executeStepOnFakeHost({ root, order: order() })).toMatchObject({
      type: 'FAILED',
      code: 'k3s.bootstrap-cut',
      undone: 'undone',
    })
    expect(
      readdirSync(`${root}/var/lib/rancher/k3s/server`).filter((name) => name.includes('.aside-')),
    ).toEqual([])
  })

  it("the k3s.start step never moves a joining server's data away to recover from a failed start", async () => {
    const root = await fresh('k3s.start')
    writeDropIn(root, JOIN)
    setK3sStartFailure(root, INTERRUPTED_BOOTSTRAP)
    const server = `${root}/var/lib/rancher/k3s/server`
    mkdirSync(`${server}/db.aside-${order().id}`, { recursive: true })
    expect(await executeStepOnFakeHost({ root, order: order({ initialises: false }) })).toMatchObject({
      type: 'FAILED',
      code: 'k3s.bootstrap-cut',
    })
    expect(readdirSync(server).filter((name) => name.includes('.aside-'))).toEqual([`db.aside-${order().id}`])
    expect(existsSync(`${server}/db/etcd/member`)).toBe(true)
  })

  it('leaves a server running after a failed start if it may be an etcd voter', async () => {
    const root = await fresh('k3s.start')
    writeDropIn(root, JOIN)
    setK3sStartFailure(root, fatal('something new'))
    expect(await executeStepOnFakeHost({ root, order: order({ initialises: false }) })).toMatchObject({
      type: 'FAILED',
      code: 'k3s.start',
      undone: 'undo-failed',
    })
    expect(readHostState(root).units['k3s']).toMatchObject({ active: 'activating', enabled: true })
  })

  it("errors from before the step don't fail it once their cause is fixed and systemd is starting k3s again", async () => {
    const root = await fresh('k3s.start')
    writeDropIn(root, JOIN)
    setK3sStartFailure(root, fatal('something new'))
    await executeStepOnFakeHost({ root, order: order({ initialises: false }) })
    const fake = fakeHostAt(root)
    // The fake k3s comes up at the first poll after the fix, so fix it only once the step is waiting.
    const log: typeof fake.units.log = (...args) => {
      setK3sStartFailure(root, null)
      return fake.units.log(...args)
    }
    const host = withHostOverrides(fake, { units: { log } })
    const end = await executeStepOnFakeHost({ root, order: order({ initialises: false }, 1), host })
    expect(end).toMatchObject({ type: 'DONE' })
    expect(readK3sEventLog(root)).toEqual(['start server'])
  })

  it('restarts a server once after its etcd member was removed, so that it rejoins', async () => {
    const root = await fresh('k3s.start')
    writeDropIn(root, JOIN)
    const removed =
      'time="t" level=info msg="This node has been removed from the cluster - please restart k3s to rejoin the cluster"'
    setK3sStartFailure(root, removed)
    const host = interceptMutations(fakeHostAt(root), async (name, _what, go) => {
      if (name === 'units.stop') setK3sStartFailure(root, null)
      return go()
    })
    expect(await executeStepOnFakeHost({ root, order: order({ initialises: false }), host })).toMatchObject({
      type: 'DONE',
    })
    expect(readK3sEventLog(root)).toEqual(['start server', 'stop', 'start server'])
    const again = await fresh('k3s.start')
    writeDropIn(again, JOIN)
    setK3sStartFailure(again, removed)
    expect(await executeStepOnFakeHost({ root: again, order: order({ initialises: false }) })).toMatchObject({
      type: 'FAILED',
      code: 'k3s.removed',
    })
    expect(readK3sEventLog(again)).toEqual(['start server', 'stop', 'start server'])
  })

  it.each([
    ['server/cred/passwd', 'DONE'],
    ['server/tls/server-ca.crt', 'FAILED'],
  ])(
    'k3s.start recovers from "newer than datastore" for credential files only: %s gives %s',
    async (name, type) => {
      const root = await fresh('k3s.start')
      const file = `${K3S_LAYOUT.data}/${name}`
      mkdirSync(`${root}${dirname(file)}`, { recursive: true })
      writeFileSync(`${root}${file}`, 'newer')
      const refused = `time="t" level=fatal msg="${file} newer than datastore and could cause a cluster outage."`
      setK3sStartFailure(root, refused)
      const host = interceptMutations(fakeHostAt(root), async (called, _what, go) => {
        if (called === 'units.stop') setK3sStartFailure(root, null)
        return go()
      })
      expect(await executeStepOnFakeHost({ root, order: order(), host })).toMatchObject({ type })
      expect(existsSync(`${root}${file}`)).toBe(type === 'FAILED')
    },
  )

  it("the k3s.start step saves k3s's cred/passwd file to the datastore if the restart changed it", async () => {
    const root = await fresh('k3s.rotate')
    writeDropIn(root, 'node-name: one\nnode-ip: 10.0.0.12\n')
    const saved: string[] = []
    const host = withHostOverrides(
      interceptMutations(fakeHostAt(root), async (name, _what, go) => {
        const result = await go()
        if (name === 'units.restart') {
          mkdirSync(`${root}${K3S_LAYOUT.data}/server/cred`, { recursive: true })
          const list = `${root}${K3S_LAYOUT.data}/server/cred/passwd`
          writeFileSync(list, 'new,node,node,k3s:agent\n')
          const [begun, written] = [5, 3].map((seconds) => new Date(Date.now() - seconds * 1000))
          utimesSync(`${root}/var/lib/drover/k3s-started.json`, begun ?? 0, begun ?? 0)
          utimesSync(list, written ?? 0, written ?? 0)
        }
        return result
      }),
      {
        kube: {
          changeShared: async ({ path }) => {
            saved.push(path)
            return { status: 200, body: '' }
          },
        },
      },
    )
    expect(await executeStepOnFakeHost({ root, order: order(), host })).toMatchObject({ type: 'DONE' })
    expect(await executeStepOnFakeHost({ root, order: order({}, 1), host })).toMatchObject({ type: 'DONE' })
    expect(saved).toEqual(['/v1-k3s/token'])
  })

  it("with etcd, the k3s.start step succeeds only once this server's member is a healthy voter", async () => {
    const root = await fresh('k3s.start')
    writeDropIn(root, 'cluster-init: true\nnode-name: one\nnode-ip: 10.0.0.11\n')
    const learner = fakeHostAt(root, ({ url }) =>
      url.endsWith('/status')
        ? { status: 200, body: '{"header":{"member_id":"5"},"isLearner":true}' }
        : undefined,
    )
    expect(
      await executeStepOnFakeHost({ root, order: order({ datastore: 'etcd' }), host: learner }),
    ).toMatchObject({
      type: 'FAILED',
      code: 'k3s.start',
      message: expect.stringMatching(/^its etcd member is still a learner/) as string,
    })
    expect(await executeStepOnFakeHost({ root, order: order({ datastore: 'etcd' }, 1) })).toMatchObject({
      type: 'DONE',
    })
    expect((await readEtcdMemberFact(fakeHostAt(root)))?.member).toBe('voter')
    updateHostState(root, ({ etcd }) => {
      if (etcd !== null) etcd.healthy = false
    })
    expect(await executeStepOnFakeHost({ root, order: order({ datastore: 'etcd' }, 2) })).toMatchObject({
      type: 'FAILED',
      message: expect.stringMatching(/^its etcd member reports that it's unhealthy/) as string,
    })
    expect(await executeStepOnFakeHost({ root, order: order({}, 3) })).toMatchObject({ type: 'DONE' })
  })

  it("k3s.start finishes moving a failed first start's data away if that move was interrupted", async () => {
    const root = await fresh('k3s.start')
    const server = `${root}/var/lib/rancher/k3s/server`
    for (const name of [`db.aside-${order().id}`, 'tls']) mkdirSync(`${server}/${name}`, { recursive: true })
    expect(await executeStepOnFakeHost({ root, order: order() })).toMatchObject({
      type: 'DONE',
      result: { cured: true },
    })
    expect(existsSync(`${server}/tls.aside-${order().id}`)).toBe(true)
  })

  it('k3s.start stops k3s before it finishes moving away the data of a failed first start', async () => {
    const root = await fresh('k3s.start')
    const server = `${root}/var/lib/rancher/k3s/server`
    for (const name of [`db.aside-${order().id}`, 'tls']) mkdirSync(`${server}/${name}`, { recursive: true })
    setK3sStartFailure(root, INTERRUPTED_BOOTSTRAP)
    simSystemctl(root, 'start', 'k3s')
    const running = (): boolean => readHostState(root).units['k3s']?.active !== 'inactive'
    const host = interceptMutations(fakeHostAt(root), (name, what, go) => {
      if (name === 'files.rename' && running()) throw new Error(`${what} is moved away from a k3s that runs`)
      return go()
    })
    expect(await executeStepOnFakeHost({ root, order: order(), host })).toMatchObject({
      type: 'DONE',
      result: { cured: true },
    })
    const movedDirs = readdirSync(server).filter((name) => name.includes('.aside-'))
    expect(movedDirs.toSorted()).toEqual([
      `db.aside-${order().id}`,
      `db.aside-${order().id}-2`,
      `tls.aside-${order().id}`,
    ])
  })

  it('does not report the ports of a stopping k3s as in use by another process', async () => {
    const root = await fresh('k3s.start')
    const row =
      '   0: 0100007F:192B 00000000:0000 0A 00000000:00000000 00:00000000 00000000     0        0 1 1 0 100 0 0 10 0'
    writeFileSync(`${root}/proc/net/tcp`, `  sl  local_address rem_address   st\n${row}\n`)
    const real = fakeHostAt(root)
    let calls = 0
    const state = async (name: string) => ({
      ...(await real.units.state(name)),
      ...((calls += 1) === 1 ? { active: 'deactivating' } : {}),
    })
    const host = withHostOverrides(real, { units: { state } })
    expect(await executeStepOnFakeHost({ root, order: order(), host })).toMatchObject({ type: 'DONE' })
  })

  it("records that k3s has run, also while its unit hasn't yet", async () => {
    const root = await fresh('k3s.start')
    const marker = `${root}/var/lib/drover/k3s-was-active`
    const real = fakeHostAt(root)
    let isUp = false
    const state = async (name: string) => {
      const unit = await real.units.state(name)
      if (!isUp) rmSync(marker, { force: true })
      isUp ||= unit.active === 'active'
      return unit
    }
    await executeStepOnFakeHost({ root, order: order(), host: withHostOverrides(real, { units: { state } }) })
    expect([isUp, existsSync(marker)]).toEqual([true, true])
  })

  it('restarts k3s once for changed settings, and not at all for unchanged ones', async () => {
    const root = await fresh('kubeconfig.read')
    expect(readK3sEventLog(root).filter((line) => line === 'start server')).toHaveLength(1)
    await executeStepOnFakeHost({ root, order: order({}, 1) })
    expect(readK3sEventLog(root).filter((line) => line === 'start server')).toHaveLength(1)
    writeDropIn(root, 'debug: true\n')
    await executeStepOnFakeHost({ root, order: order({}, 2) })
    await executeStepOnFakeHost({ root, order: order({}, 3) })
    expect(readK3sEventLog(root).filter((line) => line === 'start server')).toHaveLength(2)
  })

  it("fails when the server's /readyz does not return ok", async () => {
    const root = await fresh('k3s.start')
    const host = fakeHostAt(root, () => ({ status: 503, body: 'etcd failed' }))
    expect(await executeStepOnFakeHost({ root, order: order(), host })).toMatchObject({
      type: 'FAILED',
      code: 'k3s.start',
      message: expect.stringMatching(/^\/readyz returns 503 etcd failed(?:: |$)/) as string,
    })
    const ended =
      'time="t" level=error msg="Shutdown request received: \\"kubelet exited: failed to validate kubelet configuration, error: cgroup v1\\""'
    const unresponsive = fakeHostAt(root, () => null)
    const later = withHostOverrides(unresponsive, {
      units: { log: async () => ({ lines: [ended], cursor: 'c' }) },
    })
    expect(await executeStepOnFakeHost({ root, order: order({}, 2), host: later })).toMatchObject({
      message: expect.stringMatching(
        /^k3s can't start on one: it rejects an option of the kubelet: failed to validate kubelet configuration, error: cgroup v1\. Its log says: /,
      ) as string,
    })
    expect(await executeStepOnFakeHost({ root, order: order({}, 1), host: unresponsive })).toMatchObject({
      message: expect.stringMatching(/^\/readyz isn't responding(?:: |$)/) as string,
    })
  })
})
