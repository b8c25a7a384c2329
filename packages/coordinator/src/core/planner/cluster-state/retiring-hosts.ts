import type { HostId, ResolvedConfig } from '@drover/protocol'

/** Returns the hosts that leave for good and aren't lost, so that their volumes can still be moved. */
export const retiringHostsOf = ({ leaving = [], roleChanges, lost }: ResolvedConfig): readonly HostId[] =>
  leaving.filter((id) => roleChanges?.[id] === undefined && lost?.[id] === undefined)
