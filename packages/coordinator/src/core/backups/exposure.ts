import { quorumOf, type Time } from '@drover/protocol'
import type { DataLoss } from '@drover/protocol/backups'

/** Stands for the coordinator's machine, including any host on it. Other machines go by their host's id. */
export const COORDINATOR_MACHINE = 'coordinator'

/** A copy of a backup, or a snapshot on a server. `machine` is null for a copy in a backup target. */
export type StoredData = {
  readonly machine: string | null
  readonly at: Time
  /** False if only the coordinator's own key opens it. */
  readonly opensWithoutCoordinator: boolean
}

export type ExposureInput = {
  /** The machines that hold the live data. A majority of them must keep running. */
  readonly servers: readonly { readonly machine: string; readonly isUp: boolean }[]
  readonly stored: readonly StoredData[]
  readonly coordinatorBackups: readonly StoredData[]
}

const NO_DATA_LOSS: DataLoss = { loses: 'nothing', restoresTo: null, byHand: false, lacksKey: false }

const newestOf = (all: readonly StoredData[]): Time =>
  all.reduce((newest, { at }) => Math.max(newest, at), -Infinity)

const lossOf = (input: ExposureInput, isLost: (machine: string) => boolean): DataLoss => {
  const { servers, stored, coordinatorBackups } = input
  const running = servers.filter(({ machine, isUp }) => isUp && !isLost(machine))
  if (running.length >= quorumOf(servers.length)) return NO_DATA_LOSS
  const survives = ({ machine }: StoredData): boolean => machine === null || !isLost(machine)
  const hasCoordinator =
    !isLost(COORDINATOR_MACHINE) ||
    coordinatorBackups.some((copy) => copy.opensWithoutCoordinator && survives(copy))
  const surviving = stored.filter(survives)
  const usable = surviving.filter((copy) => hasCoordinator || copy.opensWithoutCoordinator)
  const lacksKey = newestOf(surviving) > newestOf(usable)
  return usable.length === 0
    ? { ...NO_DATA_LOSS, loses: 'everything', lacksKey }
    : { loses: 'changes', restoresTo: newestOf(usable), byHand: !hasCoordinator, lacksKey }
}

const survivingTimeOf = ({ loses, restoresTo }: DataLoss): number =>
  restoresTo ?? (loses === 'nothing' ? Infinity : -Infinity)

const isWorse = (a: DataLoss, b: DataLoss): boolean =>
  survivingTimeOf(a) === survivingTimeOf(b) ? a.byHand && !b.byHand : survivingTimeOf(a) < survivingTimeOf(b)

/**
 * Returns the machine whose failure would lose the most data. `machine` is null if no single failure loses
 * any data. In a tie, a server is chosen.
 */
export const worstMachineLoss = (
  input: ExposureInput,
): { readonly machine: string | null; readonly loss: DataLoss } => {
  const machines = new Set([
    ...input.servers.map(({ machine }) => machine),
    COORDINATOR_MACHINE,
    ...input.stored.flatMap(({ machine }) => machine ?? []),
  ])
  return [...machines]
    .map((machine) => ({ machine, loss: lossOf(input, (one) => one === machine) }))
    .reduce<ReturnType<typeof worstMachineLoss>>(
      (worst, one) => (isWorse(one.loss, worst.loss) ? one : worst),
      { machine: null, loss: NO_DATA_LOSS },
    )
}

/** Returns what the loss of every machine costs. Only targets survive it. */
export const siteLoss = (input: ExposureInput): DataLoss => lossOf(input, () => true)
