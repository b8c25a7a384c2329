import { MIB } from '../../core/disk-space.ts'
import {
  type MemoryBudget,
  type MemorySample,
  readLargestPod,
  readMemorySample,
} from '../../host/read/memory.ts'
import { type CheckResult, failed, type HostContext, PASSED, unknown } from '../check.ts'
import { describeShortage } from './resources.ts'

const SUFFICIENT_FREE = 256 * MIB
const MAX_STALLED_PERCENT = 20
/** A pod that keeps leaking is restarted after up to five minutes, so its kills count as one fault. */
const KILL_REPORT_MS = 360_000

const isTight = (budget: MemoryBudget | null | undefined): boolean =>
  !!budget && budget.free < budget.total / 4

const describeLack = ({ host, pods, stalledPercent }: MemorySample): string | null => {
  // A pod at its own limit stalls too, while its host has plenty.
  if (isTight(host) && stalledPercent >= MAX_STALLED_PERCENT)
    return 'its programs are stalled, waiting for memory'
  const ofPods = pods && describeShortage(pods, SUFFICIENT_FREE)
  return describeShortage(host, SUFFICIENT_FREE) ?? (ofPods && `${ofPods} for its pods`)
}

/** A kill at a container's own limit says nothing about the host. */
const isKilledForHost = (before: MemorySample | undefined, now: MemorySample): boolean =>
  before !== undefined &&
  now.kills > before.kills &&
  (now.limitHits > before.limitHits ||
    (!now.areKillsShared && isTight(before.host) && now.cgroupOoms === before.cgroupOoms))

const withPod = (text: string, pod: string | undefined): string =>
  pod === undefined ? text : `${text}; the largest pod is ${pod}`

/**
 * Checks that the host and its pods have memory left, and that the kernel hasn't had to kill for it. A pass
 * with little left has evidence too, because it may be the host's last report.
 */
export const createMemoryCheck = (
  monotonic: () => number,
): ((context: HostContext) => Promise<CheckResult>) => {
  let before: (MemorySample & { readonly largest: string | undefined }) | undefined
  let kill: { readonly at: number; readonly pod?: string | undefined } = { at: -Infinity }
  const noteKill = async ({ host }: HostContext, sample: MemorySample): Promise<void> => {
    if (!isKilledForHost(before, sample)) return
    const pod = before?.largest ?? (await readLargestPod(host, 'peak'))
    kill = { at: monotonic(), pod }
  }
  return async (context) => {
    const sample = await readMemorySample(context.host)
    if (Number.isNaN(sample.host.total + sample.host.free))
      return unknown('CheckError', { evidence: '/proc/meminfo has no MemAvailable' })
    await noteKill(context, sample)
    const isShort = isTight(sample.host) || isTight(sample.pods)
    const largest = isShort ? await readLargestPod(context.host, 'now') : undefined
    before = { ...sample, largest }
    // Another pod may leak while a kill is still reported.
    if (isTight(sample.pods) && largest !== undefined) kill = { ...kill, pod: largest }
    if (monotonic() - kill.at < KILL_REPORT_MS)
      return failed('OOMKilled', {
        evidence: withPod('the OOM killer ran within the last six minutes', kill.pod),
        graceMs: 0,
      })
    const lack = describeLack(sample)
    if (lack !== null) return failed('MemoryLow', { evidence: withPod(lack, largest) })
    const whose = isTight(sample.host) ? 'its' : "its pods'"
    return isShort
      ? { ...PASSED, evidence: withPod(`less than a quarter of ${whose} memory is free`, largest) }
      : PASSED
  }
}
