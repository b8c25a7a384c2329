import { createHmac } from 'node:crypto'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer, type IncomingHttpHeaders } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import { backupSeederOf } from '@drover/test/kit/coordinator/backup-locations.ts'
import { startTestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { connectAllHosts, advanceOneSecond, SMALL_SPEC } from '@drover/test/kit/coordinator/drive.ts'
import { connectHost, disconnectHost } from '@drover/test/kit/coordinator/scripted-host.ts'
import { crashing, failing } from '@drover/test/kit/coordinator/use-health.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { expect, it, onTestFinished, vi } from 'vitest'
import { sendDueAlerts } from './send-alerts.ts'
import { arrivalsOf } from '../../hosts/sessions/reconnecting.ts'

const fixture = useSite()
const request = async (line: Parameters<typeof callApi>[1], body?: object) =>
  callApi(fixture.coordinator, line, { token: fixture.admin, body })

/** Starts a webhook server that responds with these statuses, then with 200. */
const listen = async (
  statuses: number[],
  answer: { headers?: Record<string, string>; body?: string } = {},
) => {
  const got: { headers: IncomingHttpHeaders; body: string; url: string | undefined }[] = []
  const server = createServer((request, response) => {
    void text(request).then(
      (body) => (
        got.push({ headers: request.headers, body, url: request.url }),
        response.writeHead(statuses.shift() ?? 200, answer.headers).end(answer.body)
      ),
    )
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  onTestFinished(() => void server.close())
  return { got, to: `http://127.0.0.1:${String((server.address() as AddressInfo).port)}/the-secret-path` }
}

const pass = async (seconds: number): Promise<void> => {
  for (let second = 0; second < seconds; second += 10) {
    fixture.coordinator.clock.advance(9_000)
    await advanceOneSecond(fixture.coordinator, fixture.site)
    await sendDueAlerts(fixture.coordinator.context)
  }
}

it('a webhook gets one alert for an unreachable host and one on recovery, despite a 503 and a restart', async () => {
  const { got, to } = await listen([503])
  await fixture.startRun()
  await fixture.until('done')
  const { secret } = (await request('POST /api/v1/receivers', { name: 'hook', to })).json
  for (const host of fixture.site.hosts.slice(1)) await disconnectHost(fixture.coordinator, host)
  await pass(120)
  const { root, clock, stop } = fixture.coordinator
  await stop()
  fixture.coordinator = await startTestCoordinator({ root, clock })
  await connectHost(fixture.coordinator, fixture.site.hosts[0], fixture.site.nodes)
  await pass(180)
  await connectAllHosts(fixture.coordinator, fixture.site)
  await pass(120)
  const messages = got.map(({ body }) => JSON.parse(body) as Record<string, string>)
  expect(messages.map(({ type }) => type)).toEqual(['begun', 'begun', 'over'])
  expect(new Set(messages.map(({ cause, sentence, url }) => [cause, sentence, url].join(' '))).size).toBe(1)
  expect(messages[0]).toMatchObject({
    url: 'https://10.0.0.1:8443/h/node-2',
    mark: 'silent',
    cluster: 'home',
  })
  for (const { headers, body } of got) {
    const signed = `${String(headers['webhook-id'])}.${String(headers['webhook-timestamp'])}.${body}`
    const key = Buffer.from(String(secret).slice('whsec_'.length), 'base64')
    expect(headers['webhook-signature']).toBe(
      `v1,${createHmac('sha256', key).update(signed).digest('base64')}`,
    )
  }
})

it("a failing target causes one alert, which a restart doesn't resolve; a cluster's channel gets its own", async () => {
  const all = await listen([])
  const own = await listen([])
  const seed = backupSeederOf(fixture)
  await fixture.startRun()
  await fixture.until('done')
  await request('POST /api/v1/receivers', { name: 'all', to: all.to })
  await request('POST /api/v1/receivers', { name: 'own', to: own.to, cluster: 'home' })
  seed.backUp('home')
  seed.target([], { error: 'the bucket is gone' })
  await pass(10)
  await pass(40)
  fixture.coordinator.clock.advance(1_200_000)
  await pass(50)
  const { root, clock, stop } = fixture.coordinator
  await stop()
  fixture.coordinator = await startTestCoordinator({ root, clock })
  await connectAllHosts(fixture.coordinator, fixture.site)
  await pass(120)
  expect([all, own].map(({ got }) => got.map(({ body }) => JSON.parse(body) as unknown))).toMatchObject([
    [
      {
        cluster: null,
        sentence: 'Drover needs attention: the backup target offsite fails: the bucket is gone.',
      },
    ],
    [
      {
        cluster: 'home',
        sentence: expect.stringContaining("isn't in target offsite: the target fails") as string,
      },
    ],
  ])
})

it("a failed test alert reports why, and the webhook URL's path is never shown or stored in plain text", async () => {
  const { to } = await listen([404])
  await request('POST /api/v1/receivers', { name: 'chat', form: 'slack', to })
  expect((await request('POST /api/v1/receivers/chat/test')).json['failure']).toBe('it answered 404')
  const stored = await fixture.coordinator.context.db.selectFrom('receiver').selectAll().execute()
  const seen = [
    (await request('GET /api/v1/receivers')).text,
    (await request('GET /api/v1/audit')).text,
    ...stored.flatMap(({ shown, boxed, notices }) => [shown, boxed, notices]),
  ]
  expect(seen.join()).toMatch(/^(?!.*secret-path).*it answered 404/s)
  expect((await request('POST /api/v1/receivers/chat/test')).json['failure']).toBeNull()
})

it("Discord's refusals: a 429 is retried after Retry-After, a 404 never, and the reason is shown", async () => {
  const busy = await listen([429], { headers: { 'retry-after': '200' } })
  const gone = await listen([404, 404], { body: 'Unknown Webhook\n/the-secret-path' })
  await fixture.startRun()
  await fixture.until('done')
  await request('POST /api/v1/receivers', { name: 'busy', form: 'discord', to: busy.to })
  await request('POST /api/v1/receivers', { name: 'gone', form: 'discord', to: gone.to })
  for (const host of fixture.site.hosts.slice(1)) await disconnectHost(fixture.coordinator, host)
  await pass(200)
  expect([busy.got.length, gone.got.length]).toEqual([1, 1])
  await pass(120)
  expect([busy.got.map(({ url }) => url), gone.got.length]).toEqual([
    ['/the-secret-path?wait=true', '/the-secret-path?wait=true'],
    1,
  ])
  expect((await request('GET /api/v1/receivers')).text).toContain(
    'it answered 404: Unknown Webhook /[secret]',
  )
})

it('an e-mail alert is sent through sendmail, or fails with a message that sendmail is missing', async () => {
  const bin = `${fixture.coordinator.root}/bin`
  vi.stubEnv('PATH', bin)
  onTestFinished(() => void vi.unstubAllEnvs())
  await request('POST /api/v1/receivers', { name: 'mail', form: 'email', to: 'ops@example.com' })
  expect((await request('POST /api/v1/receivers/mail/test')).json['failure']).toMatch(/^there is no sendmail/)
  mkdirSync(bin)
  writeFileSync(`${bin}/sendmail`, `#!/bin/sh\n{ echo "$@"; /bin/cat; } >${bin}/mail`, { mode: 0o755 })
  await request('POST /api/v1/receivers/mail/test')
  expect(readFileSync(`${bin}/mail`, 'utf8')).toMatch(
    /^-i -- ops@example.com\nto: ops@example.com\n.*subject: \[Drover\] This is a test.*\n\nThis is a test/s,
  )
})

it('after a restart with 10,000 hosts, one that needs two minutes to reconnect causes no alert', async () => {
  const { got, to } = await listen([])
  await fixture.startRun()
  await fixture.until('done')
  await request('POST /api/v1/receivers', { name: 'hook', to })
  const { root, clock, stop } = fixture.coordinator
  await stop()
  fixture.coordinator = await startTestCoordinator({ root, clock })
  vi.spyOn(fixture.coordinator.context.state.hosts, 'size', 'get').mockReturnValue(10_000)
  await connectHost(fixture.coordinator, fixture.site.hosts[0], fixture.site.nodes)
  await pass(150)
  await connectAllHosts(fixture.coordinator, fixture.site)
  const arrivals = arrivalsOf(fixture.coordinator.context.state)
  expect(arrivals.lastAt).toBe(clock.now())
  await pass(120)
  expect(got).toEqual([])
})

const STARTING = { components: { status: 'unknown', reason: 'ComponentStarting', subject: 'traefik' } }

/** Restarts the coordinator, and returns the alerts about a cluster whose pods then take `seconds` to start. */
const alertsAfterRestart = async ({ rebooted = ['node-1', 'node-2'], seconds = 80, spec = '' }) => {
  const { got, to } = await listen([])
  await fixture.approve(await fixture.forecast(`${SMALL_SPEC}\n${spec}`))
  await fixture.until('done')
  await request('POST /api/v1/receivers', { name: 'hook', to })
  const { root, clock, stop } = fixture.coordinator
  await stop()
  clock.advance(300_000)
  fixture.coordinator = await startTestCoordinator({ root, clock })
  const [server] = fixture.site.hosts
  for (const host of fixture.site.hosts) if (rebooted.includes(host.name)) host.bootId = 'b007-2'
  server.health = STARTING
  await connectAllHosts(fixture.coordinator, fixture.site)
  await fixture.coordinator.plan()
  await pass(seconds)
  server.health = {}
  await pass(80)
  // A later start of a pod has nothing to do with the reboot.
  server.health = STARTING
  await pass(80)
  return got.map(({ body }) => JSON.parse(body) as unknown)
}

it('a slow start after a power cut alerts, although no host was seen to be unreachable', async () => {
  expect(await alertsAfterRestart({})).toMatchObject([
    {
      type: 'begun',
      sentence: expect.stringMatching(
        /^home is still starting, after an unplanned reboot of node-1 at/,
      ) as string,
      lines: [expect.stringContaining('traefik'), expect.stringContaining('`drover status home`')],
    },
    { type: 'over' },
  ])
})

it.each([
  ['a quick start after a power cut', { seconds: 50 }],
  ['a restart of the coordinator alone', { rebooted: [] }],
  ['the reboot of an agent', { rebooted: ['node-2'] }],
  ['the start of a box that may be switched off', { spec: 'offlineAlertAfter: 16h' }],
])('%s causes no alert', async (_, options) => {
  expect(await alertsAfterRestart(options)).toEqual([])
})

it.each([
  ["an application's", { applications: [crashing('shop/web')] }, 'applications'],
  ["a check's", { health: { inodes: failing('InodesExhausted', '/var') } }, 'inodes'],
] as const)("%s alert isn't resolved while its state is Unknown", async (_, fault, check) => {
  const { got, to } = await listen([])
  await fixture.startRun()
  await fixture.until('done')
  await request('POST /api/v1/receivers', { name: 'hook', to })
  const report = async (facts: object): Promise<unknown[]> => {
    for (const host of fixture.site.hosts)
      Object.assign(host, { applications: undefined, health: null }, facts)
    await pass(180)
    return got.map(({ body }) => (JSON.parse(body) as { type: string }).type)
  }
  const sent = await report(fault)
  expect(sent).toContain('begun')
  expect(await report({ health: { [check]: { status: 'unknown', reason: 'CheckError' } } })).toEqual(sent)
  expect(await report({})).toContain('over')
})
