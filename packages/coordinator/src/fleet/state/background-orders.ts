import { isStepKind, NO_CLUSTER, STEPS } from '@drover/protocol'
import type { OrderRow } from '../../store/orders.ts'

/** No plan creates a background order, so the planner doesn't wait for it. */
export const isBackgroundOrder = ({ kind }: Pick<OrderRow, 'kind'>): boolean =>
  isStepKind(kind) && STEPS[kind].background === true

/** An order that concerns no cluster has no events, and isn't shown as its host's current step. */
export const isClusterOrder = ({ cluster }: Pick<OrderRow, 'cluster'>): boolean => cluster !== NO_CLUSTER
