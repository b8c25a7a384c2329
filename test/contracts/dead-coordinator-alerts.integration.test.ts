import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { TO_AGENT_SCHEMAS } from '@drover/protocol'
import { generateEncryptionKeyPair } from '@drover/protocol/node'
import { beforeEach, expect, it, onTestFinished } from 'vitest'
import { sendWatchAlert } from '../../packages/agent/src/main/send-alert.ts'
import { NOT_DUE } from '../../packages/agent/src/resident/coordinator-watch.ts'
import { runTask, startTasks } from '../../packages/coordinator/src/fleet/task-runner.ts'
import { SEND_ALERTS_TASK } from '../../packages/coordinator/src/health/notify/send-alerts.ts'
import { SEND_HEARTBEATS_TASK } from '../../packages/coordinator/src/health/notify/send-heartbeats.ts'
import { createWatchTask } from '../../packages/coordinator/src/health/notify/watching-hosts.ts'
import { runCliAgainst } from '../kit/cli/connected-io.ts'
import { connectAllHosts } from '../kit/coordinator/drive.ts'
import { maintenanceSiteOf } from '../kit/coordinator/maintenance-site.ts'
import {
  copyDatabaseManually,
  restartAsTakeover,
  restoreDatabaseBackup,
} from '../kit/coordinator/restore-backup.ts'
import { disconnectHost } from '../kit/coordinator/scripted-host.ts'
import { useSite } from '../kit/coordinator/use-site.ts'

const fixture = useSite()
const drover = (line: string) =>
  runCliAgainst({ coordinator: fixture.coordinator, token: fixture.admin }, line.split(' '))
const run = (task: Parameters<typeof runTask>[1]) => runTask(fixture.coordinator.context, task)
const rowOf = (index: 0 | 1) => fixture.coordinator.context.state.hosts.get(fixture.site.hosts[index].id)
const watchesOf = (index: 0 | 1) =>
  (fixture.coordinator.hub.sent.get(fixture.site.hosts[index].id) ?? [])
    .filter(({ t }) => t === 'coordinator.watch')
    .map(({ body }) => TO_AGENT_SCHEMAS['coordinator.watch'].parse(body))

/** Answers as the docs of healthchecks.io and Uptime Kuma say. Any other path is an unknown Kuma monitor. */
const ANSWERS: Readonly<Record<string, string>> = {
  '/uuid': 'OK',
  '/api/push/token?status=up&msg=OK&ping=': '{"ok":true}',
  '/hook': '',
}
const service = { base: '', requests: [] as string[] }
beforeEach(async () => {
  service.requests = []
  const server = createServer((request, response) => {
    const answer = ANSWERS[request.url ?? '']
    void text(request).then((body) => {
      service.requests.push(`${request.method ?? ''} ${request.url ?? ''} ${body}`.trim())
      return response
        .writeHead(answer === undefined ? 404 : 200)
        .end(answer ?? '{"ok":false,"msg":"Monitor not found or not active."}')
    })
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  service.base = `http://127.0.0.1:${String((server.address() as AddressInfo).port)}`
})

/** Makes the first host the coordinator's machine, as after drover up. */
const runCoordinatorOnServer = (): void => {
  Object.assign(fixture.coordinator.context.location, { addresses: ['127.0.0.1', fixture.site.hosts[0].ip] })
}

it("heartbeats are plain GETs of the URL as given, which a cluster's faults don't stop", async () => {
  await fixture.startRun()
  await fixture.until('done')
  for (const [name, path] of Object.entries({
    checks: '/uuid',
    kuma: '/api/push/token?status=up&msg=OK&ping=',
    paused: '/api/push/other',
  }))
    await drover(`notify add ${name} --format heartbeat --to ${service.base}${path}`)
  await disconnectHost(fixture.coordinator, fixture.site.hosts[1])
  for (let minute = 0; minute < 3; minute += 1) {
    fixture.coordinator.clock.advance(60_000)
    await run(SEND_ALERTS_TASK)
  }
  await run(SEND_HEARTBEATS_TASK)
  expect(service.requests.toSorted()).toEqual([
    'GET /api/push/other',
    'GET /api/push/token?status=up&msg=OK&ping=',
    'GET /uuid',
  ])
  expect((await drover('get channels')).out).toMatch(/paused .* FAILED: it answered 404: .*Monitor not found/)
})

it('heartbeats stop while the alert loop is stuck, and once another coordinator has taken over', async () => {
  const { clock, context } = fixture.coordinator
  await drover(`notify add checks --format heartbeat --to ${service.base}/uuid`)
  clock.advance(121_000)
  await run(SEND_HEARTBEATS_TASK)
  expect(service.requests).toEqual([])
  await run(SEND_ALERTS_TASK)
  await run(SEND_HEARTBEATS_TASK)
  context.state.recovery.superseded = { epoch: 1_000_001, endpoints: [], at: clock.now() }
  await run(SEND_HEARTBEATS_TASK)
  expect(service.requests).toEqual(['GET /uuid'])
})

it.each([
  ['--format email --to ops@example.com --from-hosts', '--from-hosts works only with'],
  ['--to http://127.0.0.1:9 --cluster home --from-hosts', '--from-hosts works only with'],
  [
    '--format heartbeat --to http://127.0.0.1:9 --quiet 22:00-07:00',
    '--format heartbeat is about the coordinator',
  ],
])('a channel with %s is refused', async (options, message) => {
  expect(await drover(`notify add x ${options}`)).toMatchObject({
    code: 2,
    err: expect.stringContaining(message) as string,
  })
})

it("a host other than the coordinator's gets the channel sealed, can alert with it, and loses it with the channel", async () => {
  const task = createWatchTask()
  const pair = generateEncryptionKeyPair()
  runCoordinatorOnServer()
  Object.assign(rowOf(1) ?? {}, { sealKey: pair.publicKey })
  await drover(`notify add private --to ${service.base}/other`)
  expect((await drover(`notify add phone --to ${service.base}/hook --from-hosts`)).out).toContain(
    'comes from node-2.',
  )
  await run(task)
  await run(task)
  const [first, second] = watchesOf(1)
  expect([watchesOf(0), second, first?.afterMs, first?.channels.length]).toEqual([[], first, 180_000, 1])
  expect(JSON.stringify(first)).not.toContain('hook')
  const alert = { ...first, type: 'begun', cause: 'c', channel: first?.channels[0] } as Parameters<
    typeof sendWatchAlert
  >[0]
  const sees = (address: string, down: string[]) => async () => ({
    nodes: [{ name: 'node-1', addresses: [address], confirmed: true }],
    down,
    presumedDown: [],
  })
  const own = new URL(alert.url).hostname
  const early = { ...alert, isEarly: true }
  const unread = () => Promise.reject(new Error('no API'))
  await expect(sendWatchAlert(alert, generateEncryptionKeyPair().secret, unread)).rejects.toThrow(
    "can't decrypt",
  )
  for (const read of [unread, sees(own, []), sees('192.0.2.9', ['StatefulSet shop/db'])])
    await expect(sendWatchAlert(early, pair.secret, read)).rejects.toThrow(NOT_DUE)
  await sendWatchAlert(early, pair.secret, sees(own, ['StatefulSet shop/db']))
  await sendWatchAlert(alert, pair.secret, unread)
  expect(service.requests).toEqual([
    expect.stringMatching(
      /^POST \/hook .*can't reach the Drover coordinator at https:.*node-1 is down.*shop\/db.*volume backups.*drover coordinator restore/,
    ),
    expect.stringContaining("doesn't know which workloads are down: no API."),
  ])
  await drover('notify remove phone')
  await run(task)
  expect(watchesOf(1).at(-1)?.channels).toEqual([])
})

it('an older Drover agent gets no channel, and the command says that no host can alert', async () => {
  runCoordinatorOnServer()
  Object.assign(rowOf(1) ?? {}, { capability: 9 })
  expect((await drover(`notify add phone --to ${service.base}/hook --from-hosts`)).out).toContain(
    'No host can alert',
  )
  await run(createWatchTask())
  expect(watchesOf(1)).toEqual([])
})

it("the coordinator's stop during its host's planned reboot announces that reboot's limit", async () => {
  await fixture.startRun()
  await fixture.until('done')
  runCoordinatorOnServer()
  await drover(`notify add phone --to ${service.base}/hook --from-hosts`)
  const site = maintenanceSiteOf(fixture)
  const stop = startTasks(fixture.coordinator.context, [{ ...createWatchTask(), everyMs: 3_600_000 }])
  site.stuck.add('node-1')
  await drover('reboot node-1 --timeout 20m --yes')
  await site.until(() => site.log.includes('reboot node-1'))
  await stop()
  expect(watchesOf(1)).toMatchObject([{ afterMs: 1_200_000 }])
})

it.each([
  ['a database restore', async () => restoreDatabaseBackup(fixture, await copyDatabaseManually(fixture))],
  ['a takeover', () => restartAsTakeover(fixture)],
])('after %s, the watch and the heartbeat go on before anybody confirms it', async (_what, recover) => {
  await drover(`notify add phone --to ${service.base}/hook --from-hosts`)
  await drover(`notify add checks --format heartbeat --to ${service.base}/uuid`)
  await recover()
  await connectAllHosts(fixture.coordinator, fixture.site)
  await run(createWatchTask())
  await run(SEND_HEARTBEATS_TASK)
  expect([watchesOf(1).length, service.requests]).toEqual([1, ['GET /uuid']])
})
