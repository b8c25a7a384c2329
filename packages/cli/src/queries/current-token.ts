import type { ApiTokenResponse } from '@drover/protocol'
import { formatDuration } from '@drover/protocol/summary'
import { nullOnCliError } from '../cli-error.ts'
import type { Io } from '../io.ts'

const WEEK_MS = 604_800_000

/** Formats a token's permissions, e.g. `role viewer, only for cluster home, for the next 30 d`. */
export const formatTokenPermissions = (
  { role, cluster, ssh, expiresAt }: ApiTokenResponse,
  now: number,
): string =>
  [
    `role ${role}${ssh ? ' and the ssh right' : ''}`,
    ...(cluster === null ? [] : [`only for cluster ${cluster}`]),
    `for the next ${formatDuration(expiresAt - now)}`,
  ].join(', ')

/** Formats a token's owner and permissions. */
export const formatWhoAmI = (access: ApiTokenResponse, now: number): string =>
  `You are ${access.name} (${formatTokenPermissions(access, now)})`

/**
 * Prints a one-line warning with renewal instructions if the profile's token expires within a week. Tokens in
 * `reportedIds` were already warned about and are skipped.
 */
export const warnIfTokenExpiresSoon = async (io: Io, reportedIds: readonly unknown[] = []): Promise<void> => {
  const access = await io.client().call('access.own').catch(nullOnCliError)
  if (access === null || access.expiresAt - io.now() > WEEK_MS || reportedIds.includes(access.id)) return
  io.err(
    `Your token expires in ${formatDuration(access.expiresAt - io.now())}. ${renewalHint(access, io.profile().url)}\n`,
  )
}

/**
 * Says how to get a new API token. A token can't outlive the token that created it, so the replacement must
 * come from an admin or from `drover-coordinator recover`.
 */
const renewalHint = ({ name, role, cluster }: ApiTokenResponse, url: string): string =>
  role === 'admin' && cluster === null
    ? `For a new one: ssh root@${new URL(url).hostname} drover-coordinator recover --owner ${name} | drover login`
    : `Ask an admin for a new one: drover token create --name ${name} --role ${role}${cluster === null ? '' : ` --cluster ${cluster}`}`
