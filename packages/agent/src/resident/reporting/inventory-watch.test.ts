import { mkdirSync, mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { expect, it, onTestFinished } from 'vitest'
import { createInventoryWatch, readCertificateTimes, readNetwork } from './inventory-watch.ts'

it('calls back for each network change after the first poll', () => {
  const texts = ['a', 'a', 'b', 'b', 'a']
  let changes = 0
  const watch = createInventoryWatch(
    () => (changes += 1),
    () => texts.shift() ?? '',
  )
  const seen = Array.from({ length: 5 }, () => (watch.poll(), changes))
  expect(seen).toEqual([0, 0, 1, 1, 2])
})

it("reports no change when this machine's network is unchanged", () => {
  let changes = 0
  const watch = createInventoryWatch(() => (changes += 1), readNetwork)
  watch.poll()
  watch.poll()
  expect(changes).toBe(0)
})

it('retries at the next poll when the network state cannot be read', () => {
  let changes = 0
  const reads = [
    () => 'a',
    () => {
      throw new Error('EAFNOSUPPORT')
    },
    () => 'b',
  ]
  const watch = createInventoryWatch(
    () => (changes += 1),
    () => reads.shift()?.() ?? '',
  )
  const seen = Array.from({ length: 3 }, () => (watch.poll(), changes))
  expect(seen).toEqual([0, 0, 1])
})

it('a certificate that is overwritten in place counts as a change', () => {
  const data = mkdtempSync(`${tmpdir()}/drover-watch-`)
  onTestFinished(() => rmSync(data, { recursive: true }))
  const file = `${data}/agent/client-kubelet.crt`
  mkdirSync(`${data}/agent`)
  writeFileSync(file, 'valid')
  utimesSync(file, 1, 1)
  const before = readCertificateTimes(data)
  expect(readCertificateTimes(data)).toBe(before)
  writeFileSync(file, 'expired')
  expect(readCertificateTimes(data)).not.toBe(before)
})
