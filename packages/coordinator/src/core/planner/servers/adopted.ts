import type { ExistingK3s, HostId, HostView, PlanInput } from '@drover/protocol'
import { type Member, stayersOf } from './members.ts'

/** True for a host whose k3s Drover is adopting or has adopted. */
export const isAdopted = ({ settled }: Pick<PlanInput, 'settled'>, id: HostId): boolean =>
  settled.adopts?.includes(id) === true

/** Returns the members whose running k3s hasn't been adopted yet. */
export const toAdopt = (input: PlanInput): readonly Member[] =>
  input.settled.adopts === undefined
    ? []
    : stayersOf(input).filter(({ id, own }) => isAdopted(input, id) && own.claim === null)

/**
 * True until the cluster's tokens reported by the first server are stored, which all other hosts need. That
 * server's facts can show it as adopted earlier.
 */
export const isTellingTokens = ({ open, settled: { seed } }: Pick<PlanInput, 'open' | 'settled'>): boolean =>
  open.some(({ host, key, endedAt }) => host === seed && endedAt === null && key.startsWith('k3s.adopt@'))

/** Returns the host's report of a running k3s that Drover doesn't manage. */
export const existingOn = ({ measured }: Pick<HostView, 'measured'>): ExistingK3s | undefined =>
  measured?.value.existing
