import { existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import {
  generateSigningPair,
  hostIdOf,
  generateToken,
  signEnrolment,
  signingKeyFromSeed,
  toBase64Url,
  formatToken,
  toVerifyKey,
} from '@drover/protocol/node'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import type { AcceptedEnrolment } from '../../link/index.ts'
import { openEnrolmentStore, type EnrolmentStore } from './link-store.ts'

const coordinatorKey = signingKeyFromSeed(generateSigningPair().secret)
const node = generateSigningPair().publicKey
const acceptedBy = (key = coordinatorKey, more: Partial<AcceptedEnrolment> = {}): AcceptedEnrolment => {
  const nodeId = hostIdOf(node)
  return {
    nodeId,
    state: 'active',
    enrolment: signEnrolment({ nodeId, nodePub: toBase64Url(node), serial: 1, at: 5 }, key),
    endpoints: ['https://10.0.0.1:8443'],
    epoch: 3,
    ...more,
  }
}

describe('openEnrolmentStore', () => {
  let folder: string
  const open = (): EnrolmentStore => {
    const coordinator = toVerifyKey(coordinatorKey.publicKey)
    if (coordinator === null) throw new Error('weak key')
    return openEnrolmentStore({
      record: join(folder, 'enrolment.json'),
      token: join(folder, 'join-token'),
      coordinator,
    })
  }
  const putToken = (text: string, mode = 0o600): void =>
    writeFileSync(join(folder, 'join-token'), text, { mode })
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'drover-store-'))
  })
  afterEach(() => rmSync(folder, { recursive: true }))

  it('returns no credentials when there is neither a join token nor an enrolment record', async () => {
    expect([await open().entry(), await open().endpoints(), open().epoch()]).toEqual([null, [], 0])
  })

  it('the enrolment store uses the join token until the host is enrolled, then deletes it', async () => {
    const token = generateToken('join')
    putToken(`${formatToken(token)}\n`)
    const store = open()
    expect(await store.entry()).toEqual({ mode: 'enrol', token })
    const accepted = acceptedBy()
    await store.accepted(accepted)
    expect(existsSync(join(folder, 'join-token'))).toBe(false)
    for (const current of [store, open()]) {
      expect(await current.entry()).toEqual({ mode: 'resume', enrolment: accepted.enrolment })
      expect([await current.endpoints(), current.epoch(), current.isEnrolled()]).toEqual([
        accepted.endpoints,
        3,
        true,
      ])
    }
    expect(statSync(join(folder, 'enrolment.json')).mode & 0o777).toBe(0o600)
  })

  it('the enrolment store keeps known URLs and the highest start counter, and skips needless writes', async () => {
    const store = open()
    await store.accepted(acceptedBy())
    const { ino } = statSync(join(folder, 'enrolment.json'))
    await store.accepted(acceptedBy())
    expect(statSync(join(folder, 'enrolment.json')).ino).toBe(ino)
    await store.accepted(acceptedBy(coordinatorKey, { endpoints: [], epoch: 2 }))
    expect([await open().endpoints(), open().epoch()]).toEqual([['https://10.0.0.1:8443'], 3])
  })

  it("rejects another coordinator's enrolment record unless a join token is present", async () => {
    const store = open()
    await store.accepted(acceptedBy(signingKeyFromSeed(generateSigningPair().secret)))
    expect(open).toThrow(/signed by another coordinator/)
    const token = generateToken('join')
    putToken(formatToken(token))
    expect(await open().entry()).toEqual({ mode: 'enrol', token })
  })

  it.each([
    ['K10abc::server:secret', /isn't a join token \(k3s-token\)/],
    [formatToken(generateToken('api')), /isn't a join token \(other-kind\)/],
    ['\n', /isn't a join token \(empty\)/],
    ['drvj1_x', /isn't a join token \(not-a-token\)/],
  ])('rejects the invalid join token %j without echoing it', (text, reason) => {
    putToken(text)
    expect(open).toThrow(reason)
    expect(open).not.toThrow(text.trim() === '' ? 'never' : text)
  })

  it('rejects a join token file that other users can read', () => {
    putToken(formatToken(generateToken('join')), 0o644)
    expect(open).toThrow(/join-token: has mode 0644/)
  })

  it.each(['', '{"nodeId":"h-a"', '{"nodeId":"h-a","new":1}'])(
    'the host reconnects with its key alone when its enrolment record is corrupt: %j',
    async (text) => {
      const record = join(folder, 'enrolment.json')
      writeFileSync(record, text, { mode: 0o600 })
      for (const store of [open(), open()])
        expect([await store.entry(), store.isEnrolled()]).toEqual([
          { mode: 'resume', enrolment: null },
          false,
        ])
      const store = open()
      await store.accepted(acceptedBy())
      expect([open().isEnrolled(), readFileSync(`${record}.damaged`, 'utf8')]).toEqual([true, text])
    },
  )
})
