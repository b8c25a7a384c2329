// Decides whether an approval covers an effect. Approvals, rounds, continued runs and rollouts all ask here.
import { type Effect, EFFECT_HARMS, type EffectKind, type HostId } from '@drover/protocol'

/**
 * Returns the effects that destroy or disrupt, and that the `approved` ones don't cover. `freeHosts` may be
 * disrupted in any way, but lose nothing.
 */
export const findUnapprovedEffects = (
  effects: readonly Effect[],
  approved: readonly Effect[],
  freeHosts: ReadonlySet<HostId> = new Set(),
): readonly Effect[] => {
  const keys = new Set(approved.map(effectKeyOf))
  const isPartOfApproved = createPartCheck(approved)
  // A volume that is created on a leaving host after the approval moves like the others.
  const evacuates = approved.some(({ kind }) => kind === 'evacuate-and-wipe')
  return effects.filter((effect) => {
    const { kind, host } = effect
    const harm = EFFECT_HARMS[kind]
    if (harm === 'changes' || keys.has(effectKeyOf(effect)) || isPartOfApproved(effect)) return false
    if (kind === 'move-volume' || kind === 'stop-application') return !evacuates
    return harm === 'destroys' || host === undefined || !freeHosts.has(host)
  })
}

/** Identifies an effect by its result. Only a backup is identified by where it was. */
export const effectKeyOf = ({ kind, host, name, from, to }: Effect): string =>
  JSON.stringify([kind, host, name, kind === 'delete-backup' ? from : to])

const SETUP: readonly EffectKind[] = ['start', 'restart', 'settings', 'configure', 'address', 'uncordon']

/**
 * The lesser effects that are part of a greater one: on the same host, or on any host if the greater one is
 * about the whole cluster. A plan doesn't spell them out, and its approval covers them.
 */
const PARTS: Readonly<Partial<Record<EffectKind, readonly EffectKind[]>>> = {
  'delete-cluster': ['wipe', 'firewall-off'],
  'restore-snapshot': [...SETUP, 'rejoin'],
  'move-cluster': [...SETUP, 'rejoin'],
  leave: [...SETUP, 'drain', 'rejoin', 'firewall-off', 'open-port', 'close-port'],
  role: [...SETUP, 'drain', 'rejoin', 'join'],
  join: [...SETUP, 'k3s-version'],
  adopt: [...SETUP, 'join'],
  rejoin: ['start', 'restart', 'settings', 'configure', 'join'],
  'k3s-version': ['start', 'restart'],
  restart: ['settings'],
  start: ['restart', 'settings'],
  drain: ['cordon', 'uncordon'],
  'remove-addon': ['hand-over-addon'],
}

/** Returns a function that says whether an effect is part of one of these. */
export const createPartCheck = (effects: readonly Effect[]): ((effect: Effect) => boolean) => {
  const subjectOf = ({ host, name, kind }: Effect): string =>
    host ?? (kind.endsWith('-addon') ? name : undefined) ?? ''
  const parts = new Set(
    effects.flatMap((effect) => (PARTS[effect.kind] ?? []).map((kind) => `${kind} ${subjectOf(effect)}`)),
  )
  return (effect) => parts.has(`${effect.kind} ${subjectOf(effect)}`) || parts.has(`${effect.kind} `)
}
