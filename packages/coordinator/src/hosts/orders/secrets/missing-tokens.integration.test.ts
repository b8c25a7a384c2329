import { type Order, orderSecretSealContext } from '@drover/protocol'
import { fromBase64Url, fromUtf8, unsealSecret, serverTokenFingerprint, utf8 } from '@drover/protocol/node'
import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import {
  connectAllHosts,
  runStateOf,
  SMALL_SPEC,
  advanceOneSecond,
} from '@drover/test/kit/coordinator/drive.ts'
import { copyDatabaseManually, restoreDatabaseBackup } from '@drover/test/kit/coordinator/restore-backup.ts'
import { connectHost, unstartedOrdersOf } from '@drover/test/kit/coordinator/scripted-host.ts'
import { sealTokens } from '@drover/test/kit/coordinator/seal-tokens.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { buildAuthenticatedHello } from '@drover/test/kit/wire/greeting.ts'
import { describe, expect, it } from 'vitest'
import { hasSecret, readSecret } from '../../../store/secrets.ts'

const fixture = useSite()
const CHANGED = `${SMALL_SPEC}options: { disable: [traefik] }\n`
const api = (line: Parameters<typeof callApi>[1], body?: object) =>
  callApi(fixture.coordinator, line, { token: fixture.admin, ...(body && { body }) })
const approveAndRun = async (plan: ReturnType<typeof api>): Promise<void> => {
  expect(await fixture.approve(await plan)).toMatchObject({ status: 201 })
  await fixture.until('done')
}
const rotation = (what: string) => api('POST /api/v1/clusters/home/rotation', { what })

/** The tokens in the last `k3s.config` that the server got. */
const written = async (): Promise<{ server: string; agent: string }> => {
  const [{ ledger, keys }] = fixture.site.hosts
  const order = ledger.findLast(({ kind }) => kind === 'k3s.config') as Order
  const open = async (name: string): Promise<string> => {
    const opened = await unsealSecret(
      fromBase64Url(order.sealed[name] ?? '') ?? utf8(''),
      orderSecretSealContext(order, name),
      keys.sealSecret,
    )
    return (opened.ok && fromUtf8(opened.secret)) || 'unreadable'
  }
  return { server: await open('server-token'), agent: await open('agent-token') }
}

/** Has the server answer the `tokens.read` order. With null, it refuses because its policy denies the step. */
const answerRead = async (tokens: object | null): Promise<void> => {
  const { coordinator } = fixture
  const [server] = fixture.site.hosts
  await coordinator.plan()
  const [order, ...others] = unstartedOrdersOf(coordinator, server).filter(
    ({ kind }) => kind !== 'snapshot.copy',
  )
  if (order === undefined) throw new Error('the server has no new order')
  expect([order.kind, others]).toEqual(['tokens.read', []])
  const result = { sealed: await sealTokens(order, tokens), held: { ...server.facts.config?.held } }
  server.ledger.push(order)
  server.outbox.set(order.id, {
    order: order.id,
    attempt: 1,
    ...(tokens === null
      ? { state: 'refused', code: 'order.policy', message: 'deny_types includes tokens.read' }
      : { state: 'done', result, recovered: false, elapsedMs: 1 }),
  })
  await advanceOneSecond(coordinator, fixture.site)
  await advanceOneSecond(coordinator, fixture.site)
}

/**
 * Takes a database backup, runs `later`, then restores the backup. Returns the tokens that the server then
 * has.
 */
const loseChangesByRestore = async (later: () => Promise<void>) => {
  const file = await copyDatabaseManually(fixture)
  await later()
  await restoreDatabaseBackup(fixture, file)
  await connectAllHosts(fixture.coordinator, fixture.site)
  return written()
}
/** Reconnects the server with these facts in its handshake. */
const greetAs = async (facts: object): Promise<void> => {
  const [server] = fixture.site.hosts
  const greeting = buildAuthenticatedHello(server.keys, { facts: { ...server.keys.facts, ...facts } })
  await fixture.coordinator.decide.resume({ ...greeting, claimed: null })
  await connectHost(fixture.coordinator, server, fixture.site.nodes)
}
const OLD_AGENT = { takes: ['order'] }
const create = async (): Promise<void> => {
  await approveAndRun(fixture.forecast())
  fixture.site.hosts[0].snapshotToken = serverTokenFingerprint((await written()).server)
}
const configs = (): number => fixture.ledger().filter((line) => line.endsWith('k3s.config')).length

describe('with a database backup from before a token rotation', () => {
  it.each(['server-token', 'agent-token'])(
    'if a restored database lacks the rotated %s, plans are refused until a server reports it',
    async (what) => {
      await create()
      const tokens = await loseChangesByRestore(async () => {
        await approveAndRun(rotation(what))
        await approveAndRun(fixture.forecast(CHANGED))
      })
      for (const plan of [await fixture.forecast(), await rotation(what)]) {
        expect(plan.text).toContain('finding.tokens-unknown')
        expect((await fixture.approve(plan)).json).toMatchObject({ code: 'forecast.fatal' })
      }
      await answerRead(tokens)
      const before = configs()
      await approveAndRun(fixture.forecast(CHANGED))
      expect(configs()).toBe(before)
      await approveAndRun(fixture.forecast())
      expect([configs() > before, await written()]).toEqual([true, tokens])
    },
  )

  it('a plan from a database backup that predates a token rotation can never be approved', async () => {
    await create()
    const plan = await fixture.forecast(CHANGED)
    const tokens = await loseChangesByRestore(async () => {
      await approveAndRun(rotation('agent-token'))
    })
    expect((await fixture.approve(plan)).json).toMatchObject({ code: 'forecast.stale' })
    await answerRead(tokens)
    expect((await fixture.approve(plan)).json).toMatchObject({ code: 'forecast.stale' })
  })

  it('if a Drover agent is too old to report lost tokens, plans say to update it', async () => {
    await create()
    await loseChangesByRestore(() => approveAndRun(rotation('server-token')))
    await greetAs(OLD_AGENT)
    await advanceOneSecond(fixture.coordinator, fixture.site)
    expect((await fixture.forecast()).text).toContain('finding.old-agents')
    expect(fixture.ledger()).not.toContain('node-1 tokens.read')
  })
})

describe('with a database backup from before the cluster was created', () => {
  it('applying the spec of a cluster that the database lost reads its real tokens and generates none', async () => {
    const tokens = await loseChangesByRestore(async () => {
      await create()
      await approveAndRun(rotation('agent-token'))
    })
    expect((await api('GET /api/v1/recovery')).json).toMatchObject({ unknownClusters: ['home'] })
    expect((await api('POST /api/v1/clusters/home/adoption', { from: ['node-1'] })).text).toContain(
      'drover apply',
    )
    await greetAs(OLD_AGENT)
    const refused = await fixture.forecast(CHANGED)
    expect(refused.text).toContain('finding.old-agents')
    expect((await fixture.approve(refused)).json).toMatchObject({ code: 'forecast.fatal' })
    await greetAs({})
    const plan = await fixture.forecast(CHANGED)
    const before = configs()
    expect(plan.text).toContain('finding.tokens-kept')
    await fixture.approve(plan)
    await answerRead(null)
    expect([runStateOf(fixture.coordinator), configs()]).toEqual(['running', before])
    expect((await api('GET /api/v1/clusters/home')).text).toContain('deny_types includes tokens.read')
    await greetAs({})
    await answerRead(tokens)
    await fixture.until('done')
    expect([configs() > before, await written()]).toEqual([true, tokens])
  })

  it("a shutdown goes ahead before the cluster's tokens have been read, and generates none", async () => {
    await loseChangesByRestore(create)
    await fixture.approve(await fixture.forecast(CHANGED))
    await answerRead(null)
    expect(await fixture.approve(await api('POST /api/v1/clusters/home/shutdown', {}))).toMatchObject({
      status: 201,
    })
    expect(await hasSecret(fixture.coordinator.context.db, 'cluster/home/server-token')).toBe(false)
  })
})

it("a rotation is refused if the restored database doesn't know of a later snapshot restore", async () => {
  await create()
  const [server] = fixture.site.hosts
  await loseChangesByRestore(async () => {
    const { claim } = server.facts
    server.facts = { ...server.facts, claim: claim && { ...claim, incarnation: 2 } }
  })
  const plan = await rotation('certificates')
  expect(plan.text).toContain('finding.restored-later')
  expect((await fixture.approve(plan)).json).toMatchObject({ code: 'forecast.fatal' })
})

describe('when the server has a different token with the same revision', () => {
  const TOKENS = { server: 'the-real-server-token', agent: 'the-real-agent-token' }

  it("a server's different token is detected from its newest snapshot, and both tokens are stored", async () => {
    await create()
    const [server] = fixture.site.hosts
    const old = await loseChangesByRestore(async () => {
      server.snapshotToken = serverTokenFingerprint(TOKENS.server)
      server.facts = { ...server.facts, snapshots: { first: { cluster: 'home', incarnation: 1 } } }
    })
    expect((await fixture.forecast(CHANGED)).text).toContain('finding.tokens-unknown')
    await answerRead(TOKENS)
    await approveAndRun(fixture.forecast(CHANGED))
    const { db, keys } = fixture.coordinator.context
    expect(await written()).toEqual(TOKENS)
    expect(fromUtf8(await readSecret(db, 'cluster/home/server-token-1', keys.kek))).toBe(old.server)
  })

  it("when a host rejects the coordinator's token, the real tokens are read and a retry uses them", async () => {
    await create()
    const [server] = fixture.site.hosts
    server.script = ({ kind }) => (kind === 'k3s.config' ? { code: 'k3s.token' } : null)
    const run = await fixture.approve(await fixture.forecast(CHANGED))
    await fixture.until('asking')
    server.script = () => null
    await answerRead(TOKENS)
    await api(`POST /api/v1/runs/${String(run.json['id'])}/retry`)
    await fixture.until('done')
    expect(await written()).toEqual(TOKENS)
  })
})
