import { type CoordinatorRecovery, CAPABILITY_FLOOR, encodeCapabilityLevel } from '@drover/protocol'
import { signEpochStatement } from '@drover/protocol/node'
import { writeTestArchive } from '@drover/test/kit/coordinator/archives.ts'
import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import {
  advanceOneSecond,
  enrolThreeServersAndWorker,
  LARGE_SPEC,
  SMALL_SPEC,
} from '@drover/test/kit/coordinator/drive.ts'
import { restartAsTakeover, restartCoordinatorWith } from '@drover/test/kit/coordinator/restore-backup.ts'
import { connectHost, rememberEtcdMembers } from '@drover/test/kit/coordinator/scripted-host.ts'
import { type SiteFixture, useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { describe, expect, it, vi } from 'vitest'
import { writeArtifact } from '../../store/artifacts.ts'
import { runTask } from '../../fleet/task-runner.ts'
import { supersededAlertCauses } from '../../fleet/leadership/supersede.ts'

const helpersOf = (fixture: SiteFixture) => {
  const api = (line: Parameters<typeof callApi>[1], body?: object) =>
    callApi(fixture.coordinator, line, { token: fixture.admin, ...(body && { body }) })
  const pass = async (seconds: number): Promise<void> => {
    for (let second = 0; second < seconds; second += 1)
      await advanceOneSecond(fixture.coordinator, fixture.site)
  }
  return {
    api,
    pass,
    report: async () => (await api('GET /api/v1/recovery')).json as CoordinatorRecovery,
    create: async (spec: string): Promise<void> => {
      await fixture.approve(await fixture.forecast(spec))
      await fixture.until('done')
    },
    recover: () => restartAsTakeover(fixture),
    connect: async (...names: string[]): Promise<void> => {
      for (const host of fixture.site.hosts.filter(({ name }) => names.includes(name)))
        await connectHost(fixture.coordinator, host, fixture.site.nodes)
      await fixture.coordinator.plan()
    },
  }
}

describe('a recovered coordinator and a cluster of three servers', () => {
  const fixture = useSite(enrolThreeServersAndWorker)
  const { api, pass, report, create, recover, connect } = helpersOf(fixture)

  it('waits across restarts for a majority of the servers, and names the restore without the others', async () => {
    await create(LARGE_SPEC)
    await recover()
    await connect('node-1', 'node-2')
    await restartCoordinatorWith(fixture)
    await connect('node-1')
    // While node-1 votes, a majority is running.
    expect(await report()).toMatchObject({ lostClusters: [] })
    const [first] = fixture.site.hosts
    rememberEtcdMembers(fixture.site.hosts.filter(({ facts }) => facts.etcd === 'voter'))
    first.facts = { ...first.facts, etcd: 'unhealthy' }
    await connect('node-1')
    expect(await report()).toMatchObject({
      waitingClusters: [{ cluster: 'home', servers: ['node-3', 'node-4'], needed: 1 }],
      lostClusters: [{ command: 'drover restore home --latest --without node-3 node-4' }],
    })
    const live = await api('GET /api/v1/live')
    expect([live.status, live.text.includes('finding.takeover-waits')]).toEqual([200, true])
    await connect('node-3')
    expect(await report()).toMatchObject({ waitingClusters: [], lostClusters: [] })
  })

  it("waits only for etcd's voters, and not for servers that have yet to join", async () => {
    await create(LARGE_SPEC)
    const [first] = fixture.site.hosts
    rememberEtcdMembers([first])
    await recover()
    await connect('node-1')
    expect(await report()).toMatchObject({ waitingClusters: [] })
  })

  it('sends no step of an approved run until an admin declares the missing servers lost', async () => {
    await create(LARGE_SPEC)
    const deletion = await api('POST /api/v1/clusters/home/deletion', { confirm: 'home', without: [] })
    const run = await fixture.approve(deletion)
    await recover()
    await api(`POST /api/v1/runs/${String(run.json['id'])}/resume`)
    const sent = (): number =>
      [...fixture.coordinator.hub.sent.values()].flat().filter(({ t }) => t === 'order').length
    await connect('node-1', 'node-2')
    const before = fixture.ledger()
    await pass(3)
    expect([fixture.ledger(), sent()]).toEqual([before, 0])
    expect((await api('POST /api/v1/recovery/lost-servers', { hosts: ['node-2'] })).status).toBe(409)
    expect((await api('POST /api/v1/recovery/lost-servers', { hosts: ['node-3'] })).json).toMatchObject({
      waitingClusters: [],
    })
    await pass(3)
    expect(fixture.ledger()).not.toEqual(before)
  })
})

describe('a recovered coordinator and a cluster of one server', () => {
  const fixture = useSite()
  const { api, pass, report, create, recover, connect } = helpersOf(fixture)

  it('names the restore onto the agent and the files to import, and an approved plan without the server goes on', async () => {
    await create(SMALL_SPEC)
    const file = {
      name: 'k3s',
      kind: 'k3s',
      version: 'v1.36.2+k3s1',
      arch: 'amd64',
      size: 1,
      addedAt: 1,
    } as const
    await writeArtifact(fixture.coordinator.context.db, { ...file, sha256: 'a'.repeat(64) })
    await recover()
    await connect('node-2')
    expect(await report()).toMatchObject({
      waitingClusters: [{ servers: ['node-1'], needed: 1 }],
      lostClusters: [{ command: 'drover restore home --latest --onto node-2' }],
      missingHosts: [{ host: 'node-1' }],
      missingArtifacts: [
        { command: 'drover artifacts import k3s --kind k3s --version v1.36.2+k3s1 --arch amd64' },
      ],
    })
    expect((await api('GET /api/v1/artifacts')).json).toMatchObject([{ missing: true }])
    const { text } = await fixture.forecast(SMALL_SPEC.replace('origin: file', 'origin: cache'))
    expect([text.includes('finding.artifact-missing'), text.includes('not-cached')]).toEqual([true, false])
    await fixture.approve(
      await api('POST /api/v1/clusters/home/deletion', { confirm: 'home', without: ['node-1'] }),
    )
    await fixture.until('done')
    expect((await report()).waitingClusters).toEqual([])
  })

  it("serves hosts' downloads at an address that it doesn't advertise, but not the API", async () => {
    const statusOf = async (url: string): Promise<number> =>
      (await fixture.coordinator.app.inject({ url, headers: { host: '10.0.0.12:8443' } })).statusCode
    expect([await statusOf(`/artifacts/sha256/${'a'.repeat(64)}`), await statusOf('/api/v1/health')]).toEqual(
      [404, 421],
    )
  })

  it('a server counts only once its Drover agent is at the floor', async () => {
    await create(SMALL_SPEC)
    const { facts } = fixture.site.hosts[0].keys
    const { takes } = facts
    facts.takes = [encodeCapabilityLevel(CAPABILITY_FLOOR - 1)]
    await recover()
    await connect('node-1')
    await pass(2)
    expect((await report()).waitingClusters).toHaveLength(1)
    facts.takes = takes
    await connect('node-1')
    await pass(2)
    expect((await report()).waitingClusters).toEqual([])
  })
})

describe('a coordinator that hears of a later term', () => {
  const fixture = useSite()
  const { api, pass, create, connect } = helpersOf(fixture)
  const announce = (epoch: number) =>
    callApi(fixture.coordinator, 'POST /takeover', {
      body: signEpochStatement(
        { epoch, endpoints: ['https://10.0.0.2:8443'] },
        fixture.coordinator.context.keys,
      ),
    })

  it('refuses approvals, sends no steps, and says so in its log, findings and alert', async () => {
    await create(SMALL_SPEC)
    const plan = await fixture.forecast(`${SMALL_SPEC}options: { disable: [traefik] }\n`)
    await announce(1.8e15)
    const told = /taken over at https:\/\/10\.0\.0\.2:8443/
    expect(await fixture.approve(plan)).toMatchObject({
      status: 409,
      text: expect.stringMatching(told) as string,
    })
    await restartCoordinatorWith(fixture)
    await connect('node-1', 'node-2')
    await pass(1)
    const { context, lines, hub } = fixture.coordinator
    expect([...hub.sent.values()]).toEqual([])
    const texts = [await api('GET /api/v1/findings'), await api('GET /api/v1/live')].map(({ text }) => text)
    for (const text of texts) expect(text).toContain('finding.superseded')
    for (const shown of [lines, supersededAlertCauses(context.state, [])])
      expect(JSON.stringify(shown)).toMatch(told)
  })

  it('keeps working after a later start of the same term, as with an older database', async () => {
    expect((await announce(5_000)).status).toBe(200)
    expect(fixture.coordinator.context.state.recovery.superseded).toBeNull()
  })

  it('a backup of a later term in a target stops uploads and pruning before they run', async () => {
    const { context, root } = fixture.coordinator
    const copy = await writeTestArchive(root, context.keys, { cluster: null, epoch: 1.8e15 })
    const run = vi.fn<() => Promise<void>>()
    const never = (): never => expect.unreachable()
    const target = {
      kind: 'folder',
      name: 'nas',
      checkedAt: null,
      error: null,
      retention: {},
      read: never,
      remove: never,
    } as const
    context.state.backupLocations.set('target/nas', {
      ...target,
      copies: new Map([[copy.manifest.id, copy]]),
    })
    await runTask(context, { name: 'upload', summary: '', everyMs: 1, heldWhenSuperseded: true, run })
    await runTask(context, { name: 'prune', summary: '', everyMs: 1, heldAfterRestore: true, run })
    expect(run).not.toHaveBeenCalled()
    await announce(1.8e15)
    expect(context.state.recovery.superseded?.endpoints).toEqual(['https://10.0.0.2:8443'])
  })
})
