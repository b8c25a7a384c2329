import { hash } from 'node:crypto'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { PUBLIC_KEY_FILE, type Signer } from './signer.ts'

/**
 * Writes SHA256SUMS for the files directly in a folder, and with a signer also the public key and
 * SHA256SUMS.asc. The apt repository has checksums and a signature of its own.
 */
export const writeChecksums = (folder: string, signer: Signer | null): void => {
  if (signer !== null) writeFileSync(join(folder, PUBLIC_KEY_FILE), signer.publicKey)
  const sums = readdirSync(folder, { withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ name }) => name)
    .sort()
    .map((name) => `${hash('sha256', readFileSync(join(folder, name)))}  ${name}\n`)
    .join('')
  writeFileSync(join(folder, 'SHA256SUMS'), sums)
  if (signer !== null) writeFileSync(join(folder, 'SHA256SUMS.asc'), signer.detachSign(sums))
}
