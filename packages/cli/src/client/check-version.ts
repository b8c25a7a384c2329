// The one check of the coordinator's version. It refuses only what an older coordinator would get wrong, so the
// commands that upgrade, roll back, inspect or restore need no exception.
import type { RouteName } from '@drover/protocol'
import { CliError, nullOnCliError, UnsupportedRequestError } from '../cli-error.ts'
import { ownVersion } from '../version.ts'

/** An older coordinator would accept these specs, but give them its own defaults, which protect less. */
const SPEC_ROUTES: ReadonlySet<RouteName> = new Set(['cluster.forecast', 'rollout.create', 'template.plan'])

/** Patch releases don't differ in behaviour. */
const minorOf = (version: string): string => version.split('.', 2).join('.')

const isOlder = (version: string): boolean =>
  minorOf(version).localeCompare(minorOf(ownVersion()), 'en', { numeric: true }) < 0

const describeAge = (version: string): string =>
  `the coordinator has Drover ${version}, which is older than this drover command (${ownVersion()})`

const UPGRADE_ADVICE = 'To upgrade it: drover upgrade coordinator'

/**
 * Sends a request. The coordinator's version costs a request of its own, so it is read only before a spec is
 * sent, and after a request that the coordinator didn't understand.
 */
export const withVersionCheck = async <T>(
  route: RouteName,
  readVersion: () => Promise<string>,
  send: () => Promise<T>,
): Promise<T> => {
  if (SPEC_ROUTES.has(route)) {
    const version = await readVersion()
    if (isOlder(version)) throw new CliError(3, describeAge(version), { remedy: UPGRADE_ADVICE })
    return send()
  }
  try {
    return await send()
  } catch (error) {
    if (!(error instanceof UnsupportedRequestError)) throw error
    const version = await readVersion().catch(nullOnCliError)
    if (version === null || !isOlder(version)) throw error
    throw new UnsupportedRequestError(error.exitCode, `${error.message}; ${describeAge(version)}`, {
      remedy: UPGRADE_ADVICE,
      faults: error.faults,
    })
  }
}
