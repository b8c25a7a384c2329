import { readFile } from 'node:fs/promises'
import {
  decodeText,
  listCoordinatorIdentities,
  parsePublicKey,
  toVerifyKey,
  type VerifyKey,
} from '@drover/protocol/node'
import { parseRecoveryKey, type RecoveryKey } from '../../../backups/archives/archive-keys.ts'
import { refuseCommand, refuseUnreadable } from '../arguments.ts'
import type { Terminal } from '../prompt.ts'
import type { LocalAgent } from './local-agent.ts'

const readKeyText = async (file: string | undefined, terminal: Terminal): Promise<string> => {
  if (file === undefined)
    return (
      (await terminal.askSecret("Paste the recovery key (it isn't shown): ", /AGE-SECRET-KEY-1/i)) ??
      refuseCommand('this needs the recovery key: add --recovery-key-file FILE, where - is standard input')
    )
  if (file === '-') return decodeText(await terminal.readInput(), 'standard input')
  if (/AGE-SECRET-KEY-1/i.test(file))
    refuseCommand('--recovery-key-file takes a file, not the key itself. Leave it out to paste the key')
  return decodeText(await readFile(file).catch((error: unknown) => refuseUnreadable(file, error)), file)
}

/** Reads the recovery key from a file, from standard input (`-`), or from the terminal. */
export const readRecoveryKey = async (file: string | undefined, terminal: Terminal): Promise<RecoveryKey> =>
  parseRecoveryKey(await readKeyText(file, terminal))

const parseKey = (text: string | null): VerifyKey | null =>
  toVerifyKey(parsePublicKey(text?.trim() ?? '') ?? new Uint8Array())

const pinnedKeys = (given: string | undefined, key: RecoveryKey, agent: LocalAgent): readonly VerifyKey[] => {
  if (given !== undefined)
    return [parseKey(given) ?? refuseCommand("--coordinator-key isn't a coordinator's public key (drvk1_…)")]
  if (key.coordinatorKeys.length > 0) return key.coordinatorKeys
  return [
    parseKey(agent.coordinatorKey) ??
      refuseCommand(
        `the backups' signatures can't be checked, because the recovery key has no complete line "# coordinator: drvk1_…" and this machine has no Drover agent.
Add --coordinator-key with that key. It is also in /etc/drover/agent.json on each host, and in ~/.config/drover/profile.json.`,
      ),
  ]
}

/**
 * Returns the keys that may have signed the backups, latest first. A key may have been replaced because it
 * was stolen, so a backup signed by an earlier key ranks lower.
 */
export const trustedKeysOf = (
  given: string | undefined,
  key: RecoveryKey,
  agent: LocalAgent,
): readonly (readonly VerifyKey[])[] => {
  const pinned = pinnedKeys(given, key, agent)
  const successors = pinned.flatMap((first) =>
    listCoordinatorIdentities({ key: first, pin: '', serial: 0 }, agent.succession).slice(1),
  )
  return [...successors.toReversed().map((identity) => [identity.key]), pinned]
}
