import { DISTRESS_KINDS, type InspectionReport } from '@drover/protocol/inspections'
import { truncateText } from '../text.ts'
import type { JournalEntry } from './log-entries.ts'

type LastBoot = InspectionReport<'last-boot'>

/** What the kernel logged earlier than this before the end isn't taken for its cause. */
const RECENT_MS = 1_800_000

/** A pod that exceeds its own limit is "Memory cgroup out of memory", which doesn't harm the host. */
const PATTERNS: Readonly<Record<(typeof DISTRESS_KINDS)[number], RegExp>> = {
  panic: /Kernel panic|kernel BUG at|\bOops\b|\[Hardware Error\]|Unable to handle kernel/,
  io: /I\/O error|EXT4-fs error|BTRFS (?:error|critical)|Remounting filesystem read-only|medium error|mmc\d+: .*(?:[Tt]imeout|error)|nvme.*(?:timeout|controller is down)/,
  memory: /^Out of memory|page allocation failure|global_oom/,
  power: /[Uu]nder-?voltage detected/,
  heat: /critical temperature|temperature above threshold/i,
  hang: /soft lockup|hard LOCKUP|blocked for more than \d+ seconds|rcu.* (?:self-)?detected stall|nfs: server .* not responding/,
}

const SHUTDOWN =
  /^(?:Journal stopped|Shutting down\.|Sending SIGTERM to remaining|Reached target .*(?:[Ss]hutdown|Power.?Off|Reboot))/

/** Judges a boot by its last entries, and the kernel's. Both lists are in the order of their times. */
export const judgeLastBoot = (tail: readonly JournalEntry[], kernel: readonly JournalEntry[]): LastBoot => {
  const endedAt = tail.at(-1)?.at
  if (endedAt === undefined) return null
  const distress = DISTRESS_KINDS.flatMap((kind) => {
    const entry = kernel.findLast(({ at, text }) => endedAt - at <= RECENT_MS && PATTERNS[kind].test(text))
    return entry === undefined ? [] : [{ kind, line: truncateText(entry.text, 200) }]
  })
  const wasClean = tail.some(
    ({ writer, text }) => ['systemd', 'journal'].includes(writer) && SHUTDOWN.test(text),
  )
  return { wasClean, endedAt, distress: distress.slice(0, 3) }
}
