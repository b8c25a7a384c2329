import { type Finding, say, type Time } from '@drover/protocol'
import { span } from '@drover/protocol/say'
import type { Context } from '../context.ts'
import { finding } from '../core/planner/findings/finding.ts'
import type { EarlierCopy } from '../store/copies.ts'
import { nameOf } from '../world/name-of.ts'
import type { Chosen, PassedOver } from './choose-snapshot.ts'

/** The operator's options for a restore. `snapshot` is null for `--latest`. */
export type RestoreOptions = {
  readonly snapshot: string | null
  /** The backup that `snapshot` names, if it belongs to an earlier cluster with this name. */
  readonly earlier?: EarlierCopy | undefined
  readonly without?: readonly string[]
  /** A host outside the cluster that replaces all of its servers. */
  readonly onto?: string | undefined
  /** Also roll k3s back to the version that took the snapshot. */
  readonly withK3s?: boolean
}

const minuteOf = (at: Time): string => `${new Date(at).toISOString().slice(0, 16).replace('T', ' ')} UTC`

/** Builds the command for the same restore with this snapshot. */
const commandFor = ({ snapshot }: PassedOver, { without = [], onto, withK3s }: RestoreOptions): string =>
  [
    `drover restore ${snapshot.cluster} --snapshot ${snapshot.name}`,
    ...(onto === undefined ? [] : ['--onto', onto]),
    ...(withK3s === true ? ['--with-k3s'] : []),
    ...(without.length === 0 ? [] : ['--without', ...without]),
  ].join(' ')

const passedOverFinding = ({ world }: Context, one: PassedOver, options: RestoreOptions): Finding => {
  const { snapshot, flaw } = one
  const args = { snapshot: snapshot.name, taken: minuteOf(snapshot.at), reason: flaw.reason }
  if (flaw.kind === 'refused') return finding('asks', say('finding.restore-newer-unusable', args))
  if (flaw.kind !== 'unavailable')
    return finding('asks', say('finding.restore-newer', { ...args, command: commandFor(one, options) }))
  const server = nameOf(world, flaw.host)
  const without = (options.without ?? []).filter((name) => name !== server)
  const command = commandFor(one, { ...options, without, onto: undefined })
  return finding('asks', say('finding.restore-newer-away', { ...args, server, command }))
}

/**
 * Returns a restore plan's findings about its snapshot: its age, why it was chosen, and each newer one that
 * was skipped.
 */
export const restoreFindings = (
  context: Context,
  chosen: Chosen,
  options: RestoreOptions,
): readonly Finding[] => {
  const { snapshot, flaw, passedOver } = chosen
  const args = { snapshot: snapshot.name, taken: minuteOf(snapshot.at) }
  return [
    flaw?.kind === 'misdated'
      ? finding('asks', say('finding.restore-age-unknown', args))
      : finding('note', say('finding.restore-age', { ...args, age: span(context.now() - snapshot.at) })),
    ...(options.earlier === undefined ? [] : [finding('asks', say('finding.restore-earlier-cluster', args))]),
    ...(options.snapshot === null ? [finding('note', say('finding.restore-latest'))] : []),
    finding('note', say('finding.restore-stale-nodes')),
    ...passedOver.map((one) => passedOverFinding(context, one, options)),
  ]
}
