import { existsSync } from 'node:fs'
import type { AgentUpdateSettings } from '@drover/protocol/agent-update'
import { nullOnCliError } from '../cli-error.ts'
import type { Io } from '../io.ts'
import { createReleaseKey, readReleaseKey, type ReleaseKey } from './release-key-file.ts'

/** Sends the coordinator the key's public half and its rotations. */
export const registerKey = (io: Io, { publicKey, rotations }: ReleaseKey): Promise<AgentUpdateSettings> =>
  io.client().call('agent-update.key', { body: { key: publicKey, rotations } })

/**
 * True if the coordinator has no release key, or has a predecessor of the given key. Registering the given
 * key then replaces no unrelated key.
 */
export const isKeyAhead = ({ rotations }: ReleaseKey, registered: string | null): boolean =>
  registered === null || rotations.some(({ from }) => from === registered)

export const otherKeyWarning = ({ path, publicKey }: ReleaseKey, registered: string): string =>
  `The coordinator has the release key ${registered}, but ${path} is ${publicKey}. This command uses yours. If yours is the right one, run: drover release-key register\n`

const COORDINATOR_DATA = '/var/lib/drover-coordinator'

/**
 * Creates the release key before a coordinator's first host is enrolled, so that all hosts pin the key. No
 * key is created on a machine that runs a coordinator, because whoever controls both the key and the
 * coordinator can run anything on the hosts.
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
 * Returns a function that makes a join command pin this machine's release key, in place of any key that the
 * coordinator put there. If this machine has no release key, the command is returned unchanged.
 */
export const createKeyPinner = (io: Io): ((line: string) => Promise<string>) => {
  const key = readReleaseKey()
  let offered: Promise<void> | undefined
  const offerKey = async (own: ReleaseKey, registered: string | null): Promise<void> => {
    if (registered === own.publicKey) return
    if (registered !== null && !isKeyAhead(own, registered)) return io.err(otherKeyWarning(own, registered))
    // Only admins can register the key, so a refusal is ignored.
    await registerKey(io, own).catch(nullOnCliError)
  }
  return async (line) => {
    if (key === null) return line
    await (offered ??= offerKey(key, KEY_OPTION.exec(line)?.[1] ?? null))
    return `${line.replace(KEY_OPTION, '')} --release-key ${key.publicKey}`
  }
}
