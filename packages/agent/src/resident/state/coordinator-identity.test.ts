import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { signingKeyFromSeed, signKeyRotationRecord, toBase64Url, toVerifyKey } from '@drover/protocol/node'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { parseRotatedPin } from '../../core/agent-settings.ts'
import { openCoordinatorIdentity } from './coordinator-identity.ts'

const coordinator = signingKeyFromSeed(new Uint8Array(32).fill(1))
const pin = (letter: string): string => `sha256//${letter.repeat(43)}=`
const successionRecord = (serial: number, letter: string): string =>
  signKeyRotationRecord({ serial, key: toBase64Url(coordinator.publicKey), pin: pin(letter) }, coordinator)

const fixture = { folder: '', epoch: 0 }
beforeEach(() => {
  fixture.folder = mkdtempSync(join(tmpdir(), 'followed-'))
  fixture.epoch = 0
})
afterEach(() => rmSync(fixture.folder, { recursive: true, force: true }))

const open = (by = coordinator): ReturnType<typeof openCoordinatorIdentity> => {
  const key = toVerifyKey(by.publicKey)
  if (key === null) throw new Error('no key')
  return openCoordinatorIdentity(join(fixture.folder, 'succession.json'), {
    key,
    pin: pin('A'),
    epoch: () => fixture.epoch,
    log: () => undefined,
  })
}

it("the agent trusts the TLS pin from the coordinator's newest key rotation, also after a restart", () => {
  const first = open()
  expect([
    first.current().pin,
    first.applySuccession([]),
    first.applySuccession([successionRecord(1, 'B')]),
  ]).toEqual([pin('A'), false, true])
  expect(first.applySuccession([successionRecord(1, 'B')])).toBe(false)
  const again = open()
  expect([again.current().pin, again.current().serial]).toEqual([pin('B'), 1])
  expect(parseRotatedPin(readFileSync(join(fixture.folder, 'succession.json'), 'utf8'))).toBe(
    `${'B'.repeat(43)}=`,
  )
})

it('the agent ignores a key rotation older than the last coordinator start that it has seen', () => {
  fixture.epoch = 7
  const identity = open()
  expect([
    identity.applySuccession([successionRecord(6, 'B')]),
    identity.applySuccession([successionRecord(7, 'B')]),
  ]).toEqual([false, true])
})

it('the stored key rotations are discarded if they are corrupt or from another coordinator', () => {
  open().applySuccession([successionRecord(1, 'B')])
  expect(open(signingKeyFromSeed(new Uint8Array(32).fill(2))).current().pin).toBe(pin('A'))
  expect(existsSync(join(fixture.folder, 'succession.json'))).toBe(false)
  writeFileSync(join(fixture.folder, 'succession.json'), '{', { mode: 0o600 })
  expect(open().current().serial).toBe(0)
})
