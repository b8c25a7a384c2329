import type { HostChecks, RouteInput } from '@drover/protocol'
import { CliError } from '../cli-error.ts'
import type { Io } from '../io.ts'

/** Fetches a host's check results. Returns null if the coordinator is too old to have host checks. */
export const fetchHostChecks = async (
  io: Io,
  name: string,
  query: RouteInput<'host.checks'>['query'],
): Promise<HostChecks | null> => {
  try {
    return await io.client().call('host.checks', { params: { name }, query })
  } catch (error) {
    if (error instanceof CliError && error.message.startsWith('there is no such route')) return null
    throw error
  }
}
