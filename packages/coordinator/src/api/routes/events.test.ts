import type { AddressInfo } from 'node:net'
import { request } from 'node:https'
import { createInterface } from 'node:readline'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { createMessage } from '@drover/protocol'
import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import { startTestCoordinator, type TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { eventually } from '@drover/test/kit/wire/eventually.ts'

const fixture = {} as { coordinator: TestCoordinator; token: string; port: number }

beforeEach(async () => {
  fixture.coordinator = await startTestCoordinator()
  fixture.token = await fixture.coordinator.token('viewer')
  await fixture.coordinator.app.listen({ host: '127.0.0.1', port: 0 })
  fixture.port = (fixture.coordinator.app.server.address() as AddressInfo).port
})
afterEach(() => fixture.coordinator.remove())

/** Parses the stream as it arrives: searching megabytes of it in each poll would starve the server. */
const read = async (path: string, headers: Record<string, string> = {}) => {
  const lines: string[] = []
  const seqs: number[] = []
  const asked = request({
    host: '127.0.0.1',
    port: fixture.port,
    path,
    rejectUnauthorized: false,
    headers: { host: '127.0.0.1', authorization: `Bearer ${fixture.token}`, ...headers },
  })
  asked.on('error', () => undefined)
  asked.on('response', (answer) =>
    createInterface(answer)
      .on('error', () => undefined)
      .on('line', (line) => {
        lines.push(line)
        // An event is three lines: its id, its data and an empty one.
        if (line === '' && lines.at(-3)?.startsWith('id: ')) seqs.push(Number(lines.at(-3)?.slice(4)))
      }),
  )
  asked.end()
  await eventually('the stream is open', () => lines[0] === ': drover' && lines[1] === '')
  const lastData = () => lines.findLast((line) => line.startsWith('data: '))
  return { seqs, lastData, close: () => void asked.destroy() }
}
const statusOf = (path: string): Promise<number> =>
  new Promise((resolve, reject) => {
    const asked = request({
      host: '127.0.0.1',
      port: fixture.port,
      path,
      rejectUnauthorized: false,
      headers: { host: '127.0.0.1', authorization: `Bearer ${fixture.token}` },
    })
    asked.on('response', (answer) => {
      answer.on('error', () => undefined)
      asked.destroy()
      resolve(answer.statusCode ?? 0)
    })
    asked.on('error', reject)
    asked.end()
  })
const emit = (host: string): Promise<void> =>
  fixture.coordinator.context.emitEvent({ at: 1, host, said: createMessage('host.online', { host }) })

describe('server-sent events', () => {
  it('the event stream sends only new events by default', async () => {
    await emit('before')
    const reader = await read('/api/v1/events')
    await emit('after')
    await eventually('the event came', () => reader.seqs.length === 1)
    expect(reader.seqs).toEqual([2])
    expect(reader.lastData()).toContain('"host":"after"')
    reader.close()
  })

  it('the event stream resumes after Last-Event-ID, sending each event once and in order', async () => {
    for (let count = 0; count < 1205; count += 1) await emit(`host-${String(count)}`)
    const reader = await read('/api/v1/events', { 'last-event-id': '3' })
    for (let count = 0; count < 20; count += 1) await emit('live')
    await eventually('all came', () => reader.seqs.length >= 1222)
    expect(reader.seqs).toEqual(Array.from({ length: 1222 }, (_, index) => index + 4))
    reader.close()
  })

  it('the event stream delivers a history of 12,000 large events without losing any', async () => {
    const { db } = fixture.coordinator.context
    const message = JSON.stringify(createMessage('host.online', { host: 'x'.repeat(900) }))
    for (let count = 0; count < 12; count += 1)
      await db
        .insertInto('event')
        .values(
          Array.from({ length: 1000 }, () => ({
            at: 1,
            cluster: null,
            host: null,
            run: null,
            said: message,
            json_version: 1,
          })),
        )
        .execute()
    const reader = await read('/api/v1/events?after=0')
    await emit('at the end')
    await eventually('all came', () => reader.seqs.at(-1) === 12_001)
    expect(reader.lastData()).toContain('"host":"at the end"')
    expect(reader.seqs).toEqual(Array.from({ length: 12_001 }, (_, index) => index + 1))
    reader.close()
  })

  it('a user may open ten event streams, and another once one closes', async () => {
    const readers = await Promise.all(Array.from({ length: 10 }, () => read('/api/v1/events')))
    const refused = await callApi(fixture.coordinator, 'GET /api/v1/events', { token: fixture.token })
    expect([refused.status, refused.json['code'], refused.headers['retry-after']]).toEqual([
      429,
      'request.rate',
      '30',
    ])
    expect((await callApi(fixture.coordinator, 'GET /api/v1/hosts', { token: fixture.token })).status).toBe(
      200,
    )
    readers[0]?.close()
    let status = 0
    while (status !== 200) status = await statusOf('/api/v1/events')
    for (const reader of readers) reader.close()
  })
})
