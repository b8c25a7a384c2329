import type { Outage } from '@drover/protocol/summary'
import { describeOutcomes, describeStopped } from './describe-workloads.ts'

type Loss = Omit<Outage['hosts'][number], 'lines'>

type OutageContext = Pick<Outage, 'error' | 'omitted'> & {
  /** Its Drover agent or its kernel answers, so the host isn't off, and only its k3s has to come back. */
  readonly isOn: boolean
  /** Its volumes with the ages of their backups, or '' if it has none. */
  readonly volumes: string
}

const MAX_NAMES = 5

const remediesOf = (host: string) => ({
  held: `If you are sure that the host is off, free them with \`drover declare-off ${host}\`.`,
  'local-volume': 'Replacing the host restores their backups elsewhere.',
})

const describeExtent = ({ host, confirmed }: Loss, stopped: string | null): string => {
  const effect =
    stopped === null ? 'no workload is without a ready pod' : `no ready pod is left for ${stopped}`
  if (!confirmed) return `Kubernetes hasn't marked ${host} NotReady. If it is down, ${effect}.`
  return stopped === null
    ? `No workload is without a ready pod because of ${host}.`
    : `Because of ${host}, ${effect}.`
}

/** Says which workloads have stopped because of a host, and what becomes of them. */
export const describeDamage = (loss: Loss, { error, omitted, isOn, volumes }: OutageContext): string[] => {
  const { host, workloads } = loss
  const data = isOn || volumes === '' ? [] : [`Data that exists only on ${host}: ${volumes}.`]
  if (error !== null) return [`Drover can't tell which workloads are affected: ${error}.`, ...data]
  const stopped = describeStopped(workloads, omitted > 0)
  // A host can't be declared off while its address answers.
  const remedies = isOn || loss.occupant !== undefined ? {} : remediesOf(host)
  return [
    ...(stopped === null && omitted > 0 ? [] : [describeExtent(loss, stopped)]),
    ...describeOutcomes(workloads, { host, maxNames: MAX_NAMES, remedies }),
    ...data,
    ...(omitted === 0 ? [] : [`To list more workloads, run \`drover what-if ${host}\`.`]),
  ]
}
