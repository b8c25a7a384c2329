import type { HostChecks, RouteInput } from '@drover/protocol'
import { nullIfNotFound } from '../cli-error.ts'
import type { Io } from '../io.ts'

/** Fetches a host's check results. Returns null if the host is unknown or the coordinator is too old. */
export const fetchHostChecks = (
  io: Io,
  name: string,
  query: RouteInput<'host.checks'>['query'],
): Promise<HostChecks | null> =>
  io.client().call('host.checks', { params: { name }, query }).catch(nullIfNotFound)
