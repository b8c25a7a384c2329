import type { HostId, ToCoordinatorBody } from '@drover/protocol'
import type { Context } from '../../fleet/context.ts'

/** Records a server's address probe result. A result that wasn't requested from this host is dropped. */
export const handleAddressProbeResult = (
  { state }: Pick<Context, 'state'>,
  from: HostId,
  { id, results }: ToCoordinatorBody<'probed'>,
): void => {
  if (state.addressProbes.get(id)?.host === from) state.addressProbes.set(id, { host: from, results })
}
