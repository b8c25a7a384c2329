import type { Access } from '@drover/protocol'
import { span } from '@drover/protocol/say'
import { CliError } from './cli-error.ts'
import type { Io } from './io.ts'

const WEEK = 604_800_000

/** What the token of the profile allows; null where the coordinator is of a version that can't say. */
export const readOwn = async (client: ReturnType<Io['client']>): Promise<Access | null> => {
  try {
    return await client.call('access.own')
  } catch (error) {
    if (error instanceof CliError && error.message.endsWith('(resource.unknown)')) return null
    throw error
  }
}

/** What a token allows: `role viewer, only for cluster home, for the next 30 d`. */
export const accessText = ({ role, cluster, expiresAt }: Access, now: number): string =>
  [
    `role ${role}`,
    ...(cluster === null ? [] : [`only for cluster ${cluster}`]),
    `for the next ${span(expiresAt - now)}`,
  ].join(', ')

/** Whose a token is, and what it allows. */
export const whoText = (own: Access, now: number): string => `You are ${own.name} (${accessText(own, now)})`

/**
 * Says, on one line, that the token of the profile ends within a week, and how to get the next one, unless
 * its id is among those that were named already.
 */
export const warnOfEnd = async (io: Io, named: readonly unknown[] = []): Promise<void> => {
  const own = await readOwn(io.client()).catch((error: unknown) => {
    if (error instanceof CliError) return null
    throw error
  })
  if (own === null || own.expiresAt - io.now() > WEEK || named.includes(own.id)) return
  io.err(`Your token ends in ${span(own.expiresAt - io.now())}. ${nextToken(own, io.profile().url)}\n`)
}

/** No token outlasts the one that it was created with, so the next one comes from somebody else. */
const nextToken = ({ name, role, cluster }: Access, url: string): string =>
  role === 'admin' && cluster === null
    ? `For a new one: ssh root@${new URL(url).hostname} drover-coordinator recover --owner ${name} | drover login`
    : `Ask an admin for a new one: drover token create --name ${name} --role ${role}${cluster === null ? '' : ` --cluster ${cluster}`}`
