import { type HostView, K3S_LAYOUT, type PlannerInput } from '@drover/protocol'

/**
 * True if k3s has run on this server since the cluster was created or last restored, and its datastore is
 * gone now. An uninstalled host reports that whatever its role, so this is only meaningful for a server.
 */
export const hasLostData = ({ resolved }: Pick<PlannerInput, 'resolved'>, { own }: HostView): boolean =>
  own.drift.datastore !== undefined && own.claim?.incarnation === resolved.incarnation

/**
 * True if the host's drop-in was edited outside Drover, so that its text doesn't show what k3s was set up
 * with.
 */
export const isDropInChanged = ({ own }: HostView): boolean =>
  own.drift.files?.includes(K3S_LAYOUT.dropIn) === true
