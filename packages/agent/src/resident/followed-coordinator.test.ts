import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { signingKey, signSuccession, toText, verifyKey } from '@drover/protocol/node'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { readFollowedPin } from '../core/agent-settings.ts'
import { openFollowed } from './followed-coordinator.ts'

const coordinator = signingKey(new Uint8Array(32).fill(1))
const pin = (letter: string): string => `sha256//${letter.repeat(43)}=`
const word = (serial: number, letter: string): string =>
  signSuccession({ serial, key: toText(coordinator.publicKey), pin: pin(letter) }, coordinator)

const held = { folder: '', epoch: 0 }
beforeEach(() => {
  held.folder = mkdtempSync(join(tmpdir(), 'followed-'))
  held.epoch = 0
})
afterEach(() => rmSync(held.folder, { recursive: true, force: true }))

const open = (by = coordinator): ReturnType<typeof openFollowed> => {
  const key = verifyKey(by.publicKey)
  if (key === null) throw new Error('no key')
  return openFollowed(join(held.folder, 'succession.json'), {
    key,
    pin: pin('A'),
    epoch: () => held.epoch,
    log: () => undefined,
  })
}

it("uses the coordinator's newest succession record, also after a restart", () => {
  const first = open()
  expect([first.known().pin, first.heard([]), first.heard([word(1, 'B')])]).toEqual([pin('A'), false, true])
  expect(first.heard([word(1, 'B')])).toBe(false)
  const again = open()
  expect([again.known().pin, again.known().serial]).toEqual([pin('B'), 1])
  expect(readFollowedPin(readFileSync(join(held.folder, 'succession.json'), 'utf8'))).toBe(
    `${'B'.repeat(43)}=`,
  )
})

it('ignores succession records older than the last seen epoch', () => {
  held.epoch = 7
  const known = open()
  expect([known.heard([word(6, 'B')]), known.heard([word(7, 'B')])]).toEqual([false, true])
})

it('discards succession records of a previous coordinator, and a corrupt file', () => {
  open().heard([word(1, 'B')])
  expect(open(signingKey(new Uint8Array(32).fill(2))).known().pin).toBe(pin('A'))
  expect(existsSync(join(held.folder, 'succession.json'))).toBe(false)
  writeFileSync(join(held.folder, 'succession.json'), '{', { mode: 0o600 })
  expect(open().known().serial).toBe(0)
})
