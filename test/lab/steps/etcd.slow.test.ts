import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import {
  type ClusterName,
  ClusterNameSchema,
  etcdArgs,
  type K3sConfig,
  NameSchema,
  type StepParams,
} from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { prepareK3sBinary, type K3sBinary } from '../drover/k3s-binary.ts'
import type { Host } from '../host.ts'
import { openLab, type Lab } from '../lab.ts'
import { skipOrFail } from '../skip-or-fail.ts'
import { until } from '../until.ts'
import { bundleEtcdFactPrinter, installEtcdFactPrinter, readEtcdFact } from './etcd-facts.ts'
import {
  bundleStepRunner,
  executeOrder,
  testClusterClaim,
  createClusterCredentials,
  type StepTestHost,
  prepareStepTestHost,
  writeSignedOrder,
  readOrderRecords,
  stepCommand,
} from './order-host.ts'

const CLUSTER: ClusterName = ClusterNameSchema.parse('home')
/** Disables everything that runs pods, because the lab has no images. */
const NO_PODS_CONFIG: K3sConfig = {
  disable: ['traefik', 'servicelb', 'metrics-server', 'local-storage', 'coredns'],
  'disable-helm-controller': true,
}
const TIMING = { heartbeatMs: 100, electionMs: 1_000 }
const TLS = '/var/lib/rancher/k3s/server/tls/etcd'
const SERVERS = ['one', 'two', 'three'] as const
type Server = (typeof SERVERS)[number]

const DB = '/var/lib/rancher/k3s/server/db'

type ListedMember = { readonly ID: string; readonly name?: string; readonly peerURLs: readonly string[] }

/**
 * A real k3s writes its tombstone by chance, so its unit deletes the file whenever k3s has stopped. The
 * stand-in is told to write none.
 */
const suppressTombstones = async (host: Host): Promise<void> => {
  await host.must(`mkdir -p /etc/systemd/system/k3s.service.d
    printf '[Service]\\nExecStopPost=/bin/rm -f ${DB}/etcd/tombstone\\n' > /etc/systemd/system/k3s.service.d/no-tombstone.conf
    echo '{"writesTombstone":false}' > /etc/k3s-double.json
    systemctl daemon-reload`)
}

describe.skipIf(skipOrFail())('steps that join servers to etcd, on systemd hosts', () => {
  const folder = mkdtempSync(join(tmpdir(), 'drover-etcd-'))
  let k3s: K3sBinary
  let lab: Lab
  const on = new Map<Server, StepTestHost>()
  const hostOf = (name: Server): StepTestHost => {
    const found = on.get(name)
    if (found === undefined) throw new Error(`there is no ${name}`)
    return found
  }

  /** Calls etcd's member API on a voter with curl, independently of Drover, and returns the raw response. */
  const callEtcd = (name: Server, path: string, body = '{}'): Promise<string> =>
    hostOf(name).host.must(
      `curl -sS --cacert ${TLS}/server-ca.crt --cert ${TLS}/client.crt --key ${TLS}/client.key -d '${body}' https://127.0.0.1:2382/v3/cluster/member/${path}`,
    )
  const listOn = (name: Server): Promise<string> => callEtcd(name, 'list')
  const factsOn = (name: Server): ReturnType<typeof readEtcdFact> => readEtcdFact(hostOf(name).host)

  const configOf = (name: Server, change: K3sConfig = {}): K3sConfig => {
    const { address } = hostOf(name).host
    const join =
      name === 'one' ? { 'cluster-init': true } : { server: `https://${hostOf('one').host.address}:6443` }
    const tokens = {
      'token-file': '/etc/rancher/k3s/drover-server-token',
      'agent-token-file': '/etc/rancher/k3s/drover-agent-token',
    }
    return {
      'node-name': name,
      'node-ip': address,
      'advertise-address': address,
      'tls-san': [address],
      ...tokens,
      ...join,
      'etcd-disable-snapshots': true,
      'etcd-arg': etcdArgs(TIMING),
      ...NO_PODS_CONFIG,
      ...change,
    }
  }
  const configure = async (name: Server, change: K3sConfig = {}) =>
    executeOrder(
      hostOf(name),
      await writeSignedOrder(hostOf(name), 'k3s.config', {
        params: { role: 'server', claim: testClusterClaim(hostOf('one')), config: configOf(name, change) },
      }),
    )
  const startOf = (name: Server): StepParams<'k3s.start'> => ({
    role: 'server',
    cluster: CLUSTER,
    incarnation: 1,
    initialises: name === 'one',
    datastore: 'etcd',
  })
  const promoteOf = (name: Server): StepParams<'etcd.promote'> => ({
    cluster: CLUSTER,
    incarnation: 1,
    member: hostOf(name).id,
    node: NameSchema.parse(name),
    ip: hostOf(name).host.address,
  })
  const start = async (name: Server) =>
    executeOrder(hostOf(name), await writeSignedOrder(hostOf(name), 'k3s.start', { params: startOf(name) }))
  /** Runs `etcd.promote` on the first server. Its records show whether the step or k3s did the promotion. */
  const promote = async (name: Server) => {
    const id = await writeSignedOrder(hostOf('one'), 'etcd.promote', { params: promoteOf(name) })
    return { end: await executeOrder(hostOf('one'), id), records: await readOrderRecords(hostOf('one'), id) }
  }

  beforeAll(async () => {
    k3s = await prepareK3sBinary(folder)
    process.stderr.write(`runs on ${k3s.description}\n`)
    const programs = { agent: await bundleStepRunner(), facts: await bundleEtcdFactPrinter() }
    lab = await openLab({
      name: `etcd-${String(process.pid)}`,
      hosts: SERVERS.map((name) => ({ name, node: true, k3sReal: k3s.isReal })),
    })
    const site = createClusterCredentials()
    for (const name of SERVERS) {
      const prepared = await prepareStepTestHost(lab.host(name), site, programs.agent)
      await installEtcdFactPrinter(prepared.host, programs.facts)
      await prepared.host.writeFile('/var/lib/drover/import/k3s', readFileSync(k3s.path))
      on.set(name, prepared)
    }
    const sha256 = (await hostOf('one').host.must('sha256sum /var/lib/drover/import/k3s')).slice(0, 64)
    for (const name of SERVERS) {
      await executeOrder(
        hostOf(name),
        await writeSignedOrder(hostOf(name), 'binary.install', {
          params: { version: k3s.version, arch: 'amd64', sha256, origin: 'file', images: [] },
        }),
      )
      await configure(name)
    }
  })
  afterAll(async () => {
    await lab.close()
    rmSync(folder, { recursive: true })
  })

  it('the first server starts as the only voting etcd member', async () => {
    expect((await factsOn('one')).seen).toBe('none')
    expect(await start('one')).toMatchObject({ type: 'DONE' })
    const { seen, reported } = await factsOn('one')
    expect(seen).toBe('voter')
    expect(reported).toMatchObject({
      leader: reported?.id,
      healthy: true,
      members: [{ id: reported?.id, learner: false }],
    })
    expect((await listOn('one')).split(`"ID":"${reported?.id ?? ''}"`)).toHaveLength(2)
  })

  /**
   * Collects the results of the promote steps. Not every one does the promotion, because k3s also promotes
   * learners on its own timer and is sometimes faster.
   */
  const receipts: unknown[] = []
  /** Starts a server while the first server promotes it to etcd voter, and returns the outcome. */
  const joins = async (name: Server) => {
    const [started, { end, records }] = await Promise.all([start(name), promote(name)])
    const { seen, reported } = await factsOn(name)
    receipts.push(...records.flatMap((record) => (record.type === 'APPLIED' ? [record.receipt] : [])))
    return { id: reported?.id, shown: { started: started?.type, seen, end } }
  }
  const joinedAs = (id: string | undefined, voters: number): object => ({
    started: 'DONE',
    seen: 'voter',
    end: { type: 'DONE', result: { id, voters } },
  })

  it('a second server joins etcd and is promoted to voter by the first server', async () => {
    const { id, shown: outcome } = await joins('two')
    expect(outcome).toMatchObject(joinedAs(id, 2))
  })

  it.each([
    ['k3s.node-name', { 'node-name': 'two' }],
    ['k3s.mismatch', { 'disable-helm-controller': false }],
    ['k3s.unreached', { server: 'https://10.0.0.250:6443' }],
  ] as const)(
    'k3s.start on a third server fails with %s when configured with %j, and leaves etcd unchanged',
    async (code, change) => {
      const before = await listOn('one')
      expect(await configure('three', change)).toMatchObject({ type: 'DONE' })
      const end = await start('three')
      expect(await configure('three')).toMatchObject({ type: 'DONE' })
      expect(end).toMatchObject({ type: 'FAILED', code, undone: 'undone' })
      expect(
        await hostOf('three').host.must('systemctl is-active k3s || true; systemctl is-enabled k3s || true'),
      ).toBe('inactive\ndisabled\n')
      expect((await listOn('one')).replaceAll(/"raft_term":"[0-9]+"/g, '')).toBe(
        before.replaceAll(/"raft_term":"[0-9]+"/g, ''),
      )
    },
  )

  const membersOfOne = async (): Promise<readonly ListedMember[]> =>
    (JSON.parse(await listOn('one')) as { members: ListedMember[] }).members
  const idOfThird = async (): Promise<string | null> =>
    (await membersOfOne()).find(({ peerURLs }) =>
      peerURLs.includes(`https://${hostOf('three').host.address}:2380`),
    )?.ID ?? null
  /** etcd refuses for a few seconds after a member has connected. */
  const removeMember = (id: string | null) =>
    until(
      'the removal',
      async () => {
        await callEtcd('one', 'remove', JSON.stringify({ ID: id }))
        return (await idOfThird()) === id ? null : true
      },
      { everyMs: 500 },
    )
  /** The order names only the first server, so the step has to find the second one through its list. */
  const orderThirdStart = async (change: Partial<StepParams<'k3s.start'>> = {}) => {
    const voters = (await membersOfOne()).flatMap(({ name = '', peerURLs: [peer = ''] }) =>
      name.startsWith('one-') ? [{ name, peer }] : [],
    )
    return writeSignedOrder(hostOf('three'), 'k3s.start', {
      params: { ...startOf('three'), voters, ...change },
    })
  }
  const expectRejoin = async (order: Awaited<ReturnType<typeof orderThirdStart>>, old: string | null) => {
    const [end, promotion] = await Promise.all([executeOrder(hostOf('three'), order), promote('three')])
    expect(end).toMatchObject({ type: 'DONE' })
    expect(promotion.end).toMatchObject({ type: 'DONE', result: { voters: 3 } })
    expect((await factsOn('three')).reported?.id).toBe(await idOfThird())
    expect(await idOfThird()).not.toBe(old)
    receipts.push(
      ...promotion.records.flatMap((record) => (record.type === 'APPLIED' ? [record.receipt] : [])),
    )
    return end
  }
  const countBackups = async (): Promise<number> =>
    Number(await hostOf('three').host.must(`ls -d ${DB}/etcd-backup-*/member | wc -l`))

  it(
    'a learner that is removed during a power cut rejoins without a tombstone from k3s',
    { timeout: 300_000 },
    async () => {
      const { host } = hostOf('three')
      await suppressTombstones(host)
      const order = await orderThirdStart()
      await host.must(stepCommand(order).join(' '))
      await until(
        'its etcd data',
        async () => (await host.must(`test ! -d ${DB}/etcd/member/wal || echo yes`)) || null,
        { everyMs: 100, limitMs: 180_000 },
      )
      await host.powerCut()
      const learner = await idOfThird()
      await removeMember(learner)
      await host.boot()
      expect(await expectRejoin(order, learner)).toMatchObject({ recovered: true })
      expect(await countBackups()).toBe(1)
    },
  )

  it(
    'a voter that is removed while it runs rejoins without a tombstone from k3s',
    { timeout: 300_000 },
    async () => {
      const voter = await idOfThird()
      await removeMember(voter)
      await until(
        'its etcd to stop',
        async () => ((await factsOn('three')).reported === null ? true : null),
        { everyMs: 500 },
      )
      await expectRejoin(await orderThirdStart({ restartFor: 'MemberRemoved' }), voter)
      expect(await countBackups()).toBe(2)
      expect(receipts).toContainEqual(expect.objectContaining({ promoted: true }))
    },
  )

  it('every server reports the same etcd members, with the IDs that etcd lists', async () => {
    const facts = await Promise.all(SERVERS.map(factsOn))
    const ids = [...(await listOn('two')).matchAll(/"ID": *"([0-9]+)"/g)].map(([, id]) => id)
    expect(ids).toHaveLength(3)
    expect(new Set(facts.map(({ reported }) => reported?.id))).toEqual(new Set(ids))
    for (const { reported } of facts) expect(reported?.members).toEqual(facts[0]?.reported?.members)
    expect(new Set(facts.map(({ reported }) => reported?.leader))).toEqual(
      new Set([facts[0]?.reported?.leader]),
    )
  })

  it('repeating the k3s.start and etcd.promote steps changes nothing and restarts nothing', async () => {
    const captureState = async (): Promise<string> =>
      [
        await listOn('one'),
        ...(await Promise.all(
          SERVERS.map((name) => hostOf(name).host.must('systemctl show -p InvocationID,NRestarts k3s')),
        )),
      ]
        .join('\n')
        .replaceAll(/"raft_term":"[0-9]+"/g, '')
    const before = await captureState()
    for (const name of SERVERS)
      expect(await start(name)).toMatchObject({ type: 'DONE', result: { seconds: 0 } })
    const { end, records } = await promote('two')
    expect(end).toMatchObject({ type: 'DONE', result: { voters: 3 } })
    expect(records.map(({ type }) => type)).not.toContain('APPLIED')
    expect(await captureState()).toBe(before)
  })

  it('a server that lost quorum stops reporting as a voter, and etcd.promote fails instead of hanging', async () => {
    for (const name of ['two', 'three'] as const) await hostOf(name).host.powerCut()
    await until(
      'the first to see that it is alone',
      async () => ((await factsOn('one')).seen === 'voter' ? null : true),
      { everyMs: 200 },
    )
    const id = await writeSignedOrder(hostOf('one'), 'etcd.promote', {
      params: { ...promoteOf('two'), node: NameSchema.parse('four'), ip: '10.0.0.99' },
    })
    expect(await executeOrder(hostOf('one'), id)).toMatchObject({
      type: 'FAILED',
      code: 'etcd.promote',
      undone: 'nothing-to-undo',
    })
  })
})
