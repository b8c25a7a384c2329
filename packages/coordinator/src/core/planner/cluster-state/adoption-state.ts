import type { ExistingK3s, HostId, HostView, PlannerInput } from '@drover/protocol'
import { type Member, remainingMembersOf } from './members.ts'

/** True for a host whose k3s Drover is adopting or has adopted. */
export const isAdopted = ({ resolved }: Pick<PlannerInput, 'resolved'>, id: HostId): boolean =>
  resolved.adopts?.includes(id) === true

export const isToBeAdopted = (input: PlannerInput, { id, own }: Member): boolean =>
  isAdopted(input, id) && own.claim === null

/** Returns the members whose running k3s hasn't been adopted yet. */
export const membersToAdopt = (input: PlannerInput): readonly Member[] =>
  input.resolved.adopts === undefined
    ? []
    : remainingMembersOf(input).filter((member) => isToBeAdopted(input, member))

/**
 * True while a k3s.adopt step that reports the tokens or named secrets is unfinished, which means that they
 * aren't stored yet. The host's facts can't be used for this check, because they may show the host as adopted
 * before the step ends.
 */
export const isAwaitingAdoptedTokens = ({
  open,
  resolved: { seed },
}: Pick<PlannerInput, 'open' | 'resolved'>): boolean =>
  open.some(
    (order) =>
      order.kind === 'k3s.adopt' &&
      order.endedAt === null &&
      (order.host === seed || order.params.reports !== undefined),
  )

/** Returns the host's report of a running k3s that Drover doesn't manage. */
export const existingK3sOn = ({ measured }: Pick<HostView, 'measured'>): ExistingK3s | undefined =>
  measured?.value.existing
