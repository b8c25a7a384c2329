import { createHash } from 'node:crypto'
import { readFile } from 'node:fs/promises'

/** Returns this machine's id, hashed as a Drover agent reports it, or null if it has none. */
export const readMachineIdHash = async (): Promise<string | null> => {
  const id = (await readFile('/etc/machine-id', 'utf8').catch(() => '')).trim()
  return id === '' ? null : createHash('sha256').update(`drover1 machine-id\0${id}`).digest('hex')
}
