// A box may be switched off at any moment. Its absence is no failure, and deadlines don't count that time.
import type { ClusterSpec, Ms, ResolvedConfig, Run, Time } from '@drover/protocol'
import type { RunKind } from './purpose.ts'

type Cluster = { readonly spec: ClusterSpec; readonly resolved: ResolvedConfig }

export const mayBeSwitchedOff = ({ spec, resolved }: Cluster): boolean =>
  spec.offlineAlertAfter !== undefined || resolved.template !== undefined

const UNIT_MS: Readonly<Record<string, number>> = { m: 60_000, h: 3_600_000, d: 86_400_000 }

/** Parses a duration of the spec, such as `30m`. */
export const parseDurationMs = (time: string): Ms => Number.parseInt(time) * (UNIT_MS[time.slice(-1)] ?? 0)

export const offlineAllowanceOf = ({ offlineAlertAfter = '0m' }: ClusterSpec): Ms =>
  parseDurationMs(offlineAlertAfter)

/** How long k3s and its pods may take to come up after a box has connected. */
export const SETTLING_MS = 300_000

export type Absence = { readonly from: Time; readonly to: Time }

export const timeOutside = (absences: readonly Absence[], since: Time, now: Time): Ms =>
  absences.reduce((left, { from, to }) => left - Math.max(0, to - Math.max(from, since)), now - since)

/** These runs never continue by themselves once they have stopped, because their data may have changed since. */
export const destroysData = (kind: RunKind): boolean =>
  kind === 'restore' || kind === 'restore-volumes' || kind === 'delete-cluster'

/** True for a run that has stopped only because its box was away, and that continues when the box is back. */
export const awaitsReturn = ({ state, kind }: Pick<Run, 'state'> & { readonly kind: RunKind }): boolean =>
  state.kind === 'asking' && state.cause === 'offline' && !destroysData(kind)

/** True for a run that has stopped only because its attempts to download k3s are used up. */
export const awaitsDownload = ({ state, kind }: Pick<Run, 'state'> & { readonly kind: RunKind }): boolean =>
  state.kind === 'asking' &&
  state.said.code === 'run.asks.again' &&
  state.said.args['kind'] === 'binary.install' &&
  !destroysData(kind)
