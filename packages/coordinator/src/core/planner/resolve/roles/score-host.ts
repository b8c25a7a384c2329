import { type HostView, type HostMeasurements, formatMessage, createMessage } from '@drover/protocol'
import { FREE_DISK_MB, MAX_FSYNC_P99_US } from '../../preflight/checks/disk.ts'
import { MIN_MEMORY_MB } from '../../preflight/checks/machine.ts'

/**
 * How suitable a host is as a server. Scores are compared element by element, larger being better, and `text`
 * is the display form.
 */
export type HostScore = { readonly score: readonly number[]; readonly text: string }

const textOf = (measured: HostMeasurements): string =>
  formatMessage(
    createMessage('grade', {
      cpus: measured.cpus,
      memory: measured.memoryMb,
      disk: measured.diskFreeMb,
      fsync:
        measured.fsyncP99Us === null
          ? formatMessage(createMessage('grade.not-measured'))
          : `${(measured.fsyncP99Us / 1000).toFixed(1)} ms`,
    }),
  )

/**
 * True if the host would get a fatal finding as a server. It is chosen last, so the finding appears only when
 * no better host exists.
 */
const hasFatalProblem = ({ foreignK3s, usedPorts, diskFreeMb }: HostMeasurements): boolean =>
  foreignK3s.length > 0 ||
  usedPorts.some((port) => port.startsWith('tcp/6443')) ||
  diskFreeMb < FREE_DISK_MB.min

const fsyncClass = (us: number | null): number => (us === null ? 1 : us <= MAX_FSYNC_P99_US ? 2 : 0)

/**
 * Scores a host by, in order: no fatal problem, enough memory and CPUs for a server, a fast disk, memory in
 * GB, CPUs and free disk.
 */
export const scoreHost = (host: HostView): HostScore => {
  const measured = host.measured?.value
  if (measured === undefined) return { score: [], text: formatMessage(createMessage('grade.not-measured')) }
  const isEnough = measured.memoryMb >= MIN_MEMORY_MB.server && measured.cpus >= 2
  return {
    score: [
      hasFatalProblem(measured) ? 0 : 1,
      isEnough ? 1 : 0,
      fsyncClass(measured.fsyncP99Us),
      Math.floor(measured.memoryMb / 1024),
      measured.cpus,
      measured.diskFreeMb >= FREE_DISK_MB.good ? 1 : 0,
    ],
    text: textOf(measured),
  }
}

/** Returns a negative number if the first score is better. */
export const compareHostScores = (a: HostScore, b: HostScore): number => {
  for (const [index, score] of a.score.entries()) {
    const difference = (b.score[index] ?? -1) - score
    if (difference !== 0) return difference
  }
  return b.score.length - a.score.length
}
