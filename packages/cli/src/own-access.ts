import type { Access } from '@drover/protocol'
import { span } from '@drover/protocol/say'
import { CliError } from './cli-error.ts'
import type { Io } from './io.ts'

const WEEK = 604_800_000

/**
 * Fetches the permissions of the profile's token. Returns null if the coordinator is too old to have that
 * route.
 */
export const readOwn = async (client: ReturnType<Io['client']>): Promise<Access | null> => {
  try {
    return await client.call('access.own')
  } catch (error) {
    if (error instanceof CliError && error.message.endsWith('(resource.unknown)')) return null
    throw error
  }
}

/** Formats a token's permissions, e.g. `role viewer, only for cluster home, for the next 30 d`. */
export const accessText = ({ role, cluster, expiresAt }: Access, now: number): string =>
  [
    `role ${role}`,
    ...(cluster === null ? [] : [`only for cluster ${cluster}`]),
    `for the next ${span(expiresAt - now)}`,
  ].join(', ')

/** Formats a token's owner and permissions. */
export const whoText = (own: Access, now: number): string => `You are ${own.name} (${accessText(own, now)})`

/**
 * Prints a one-line warning with renewal instructions if the profile's token expires within a week. Prints
 * nothing if the token's id was already reported.
 */
export const warnOfEnd = async (io: Io, named: readonly unknown[] = []): Promise<void> => {
  const own = await readOwn(io.client()).catch((error: unknown) => {
    if (error instanceof CliError) return null
    throw error
  })
  if (own === null || own.expiresAt - io.now() > WEEK || named.includes(own.id)) return
  io.err(`Your token ends in ${span(own.expiresAt - io.now())}. ${nextToken(own, io.profile().url)}\n`)
}

/**
 * A token can't outlive the token that created it, so the replacement must come from an admin or from
 * `recover`.
 */
const nextToken = ({ name, role, cluster }: Access, url: string): string =>
  role === 'admin' && cluster === null
    ? `For a new one: ssh root@${new URL(url).hostname} drover-coordinator recover --owner ${name} | drover login`
    : `Ask an admin for a new one: drover token create --name ${name} --role ${role}${cluster === null ? '' : ` --cluster ${cluster}`}`
