import { expect, it } from 'vitest'
import { judgeLastBoot } from './last-boot.ts'
import type { JournalEntry } from './log-entries.ts'

const END = 7_200_000
const entry = (text: string, writer: JournalEntry['writer'] = 'server', at = END): JournalEntry => ({
  at,
  writer,
  text,
})
const TAIL = [entry('Started session-4.scope', 'systemd')]

it('a boot is clean only if systemd or journald has logged its end', () => {
  expect(judgeLastBoot([], [])).toBeNull()
  expect(judgeLastBoot([entry('Journal stopped', 'journal')], [])?.wasClean).toBe(true)
  expect(
    judgeLastBoot([entry('Reached target shutdown.target - System Shutdown.', 'systemd')], [])?.wasClean,
  ).toBe(true)
  expect(judgeLastBoot([entry('Shutting down.'), ...TAIL], [])).toEqual({
    wasClean: false,
    endedAt: END,
    distress: [],
  })
})

it.each([
  ['I/O error, dev mmcblk0, sector 2048 op 0x1:(WRITE)', ['io']],
  ['Out of memory: Killed process 811 (k3s-server)', ['memory']],
  ['Memory cgroup out of memory: Killed process 9 (java)', []],
  ['hwmon hwmon1: Undervoltage detected!', ['power']],
  ['INFO: task nfsd:77 blocked for more than 120 seconds.', ['hang']],
])('the kernel line "%s" is %j, unless it is an hour old', (line, kinds) => {
  expect(judgeLastBoot(TAIL, [entry(line)])?.distress.map(({ kind }) => kind)).toEqual(kinds)
  expect(judgeLastBoot(TAIL, [entry(line, 'server', END / 2)])?.distress).toEqual([])
})
