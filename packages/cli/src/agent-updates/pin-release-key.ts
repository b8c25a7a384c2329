import { existsSync } from 'node:fs'
import type { AgentUpdateSettings } from '@drover/protocol/agent-update'
import { asCliError, isNotFoundError, nullOnCliError } from '../cli-error.ts'
import type { Io } from '../io.ts'
import { createReleaseKey, readReleaseKey, type ReleaseKey } from './release-key-file.ts'

/** Sends the coordinator the key's public half and its rotations. */
export const registerKey = (io: Io, { publicKey, rotations }: ReleaseKey): Promise<AgentUpdateSettings> =>
  io.client().call('agent-update.key', { body: { key: publicKey, rotations } })

/** Whether the coordinator has no key or a predecessor of this one, so that registering it replaces nothing. */
export const isKeyAhead = ({ rotations }: ReleaseKey, registered: string | null): boolean =>
  registered === null || rotations.some(({ from }) => from === registered)

export const otherKeyWarning = ({ path, publicKey }: ReleaseKey, registered: string): string =>
  `The coordinator has the release key ${registered}, but ${path} is ${publicKey}. This command uses yours. If yours is the right one, run: drover release-key register\n`

const COORDINATOR_DATA = '/var/lib/drover-coordinator'

/**
 * Creates the release key before a coordinator's first host is enrolled, so that all hosts pin it. Not on a
 * coordinator's own machine, because whoever has both can run anything on the hosts.
 */
export const createFirstReleaseKey = async (io: Io): Promise<void> => {
  if (readReleaseKey() !== null || (await io.client().call('host.list')).length > 0) return
  if ((await io.client().call('agent-update.read').catch(nullOnCliError))?.key !== null) return
  io.out(
    existsSync(COORDINATOR_DATA)
      ? 'Hosts get no release key, because this machine runs a coordinator. To let them update themselves, see docs/guides/agent-updates.md\n'
      : `Created the release key ${createReleaseKey().path}, which signs updates of the Drover agent. Keep a copy.\n`,
  )
}

const KEY_OPTION = / --release-key (drvr1_\w+)$/

/**
 * Returns a function that makes join commands pin this machine's release key, whichever key the coordinator
 * has put in. Without one here, they stay as they are.
 */
export const createKeyPinner = (io: Io): ((line: string) => Promise<string>) => {
  const key = readReleaseKey()
  let isSupported: Promise<boolean> | undefined
  const checkSupport = async (own: ReleaseKey, registered: string | null): Promise<boolean> => {
    if (registered === own.publicKey) return true
    if (registered !== null && !isKeyAhead(own, registered)) {
      io.err(otherKeyWarning(own, registered))
      return true
    }
    // Only admins can register it. The installer of a coordinator without this route has no --release-key.
    return registerKey(io, own).then(
      () => true,
      (error: unknown) => !isNotFoundError(asCliError(error)),
    )
  }
  return async (line) => {
    if (key === null) return line
    isSupported ??= checkSupport(key, KEY_OPTION.exec(line)?.[1] ?? null)
    return (await isSupported) ? `${line.replace(KEY_OPTION, '')} --release-key ${key.publicKey}` : line
  }
}
