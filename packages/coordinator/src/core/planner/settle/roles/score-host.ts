import { type HostView, type Measured, render, say } from '@drover/protocol'
import { DISK_MB, FSYNC_US } from '../../findings/checks/disk.ts'
import { MEMORY_MB } from '../../findings/checks/machine.ts'

/**
 * How suitable a host is as a server. Scores are compared element by element, larger being better, and `text`
 * is the display form.
 */
export type Grade = { readonly score: readonly number[]; readonly text: string }

const textOf = (measured: Measured): string =>
  render(
    say('grade', {
      cpus: measured.cpus,
      memory: measured.memoryMb,
      disk: measured.diskFreeMb,
      fsync:
        measured.fsyncP99Us === null
          ? render(say('grade.not-measured'))
          : `${(measured.fsyncP99Us / 1000).toFixed(1)} ms`,
    }),
  )

/**
 * True if the host would get a fatal finding as a server. It is chosen last, so the finding appears only when
 * no better host exists.
 */
const isUnfit = ({ foreignK3s, usedPorts, diskFreeMb }: Measured): boolean =>
  foreignK3s.length > 0 || usedPorts.some((port) => port.startsWith('tcp/6443')) || diskFreeMb < DISK_MB.least

const fsyncClass = (us: number | null): number => (us === null ? 1 : us <= FSYNC_US ? 2 : 0)

/**
 * Scores a host by, in order: no fatal problem, enough memory and CPUs for a server, a fast disk, memory in
 * GB, CPUs and free disk.
 */
export const scoreHost = (host: HostView): Grade => {
  const measured = host.measured?.value
  if (measured === undefined) return { score: [], text: render(say('grade.not-measured')) }
  const isEnough = measured.memoryMb >= MEMORY_MB.server && measured.cpus >= 2
  return {
    score: [
      isUnfit(measured) ? 0 : 1,
      isEnough ? 1 : 0,
      fsyncClass(measured.fsyncP99Us),
      Math.floor(measured.memoryMb / 1024),
      measured.cpus,
      measured.diskFreeMb >= DISK_MB.good ? 1 : 0,
    ],
    text: textOf(measured),
  }
}

/** Returns a negative number if the first score is better. */
export const compareGrades = (a: Grade, b: Grade): number => {
  for (const [index, score] of a.score.entries()) {
    const difference = (b.score[index] ?? -1) - score
    if (difference !== 0) return difference
  }
  return b.score.length - a.score.length
}
