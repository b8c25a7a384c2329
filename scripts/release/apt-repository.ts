import { hash } from 'node:crypto'
import { linkSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import type { Deb } from './deb.ts'
import { PUBLIC_KEY_FILE, type Signer } from './signer.ts'

const POOL = 'pool/main/d/drover'

/**
 * Writes a repository with the suite `stable` and the component `main`, for any static web server. The
 * signature on InRelease covers each index by its hash, and an index covers its package.
 */
export const writeAptRepository = (
  folder: string,
  { debs, signer, time }: { readonly debs: readonly Deb[]; readonly signer: Signer; readonly time: number },
): void => {
  const write = (path: string, text: string): void => {
    mkdirSync(dirname(join(folder, path)), { recursive: true })
    writeFileSync(join(folder, path), text)
  }
  mkdirSync(join(folder, POOL), { recursive: true })
  const indexes = debs.map(({ file, arch, control }) => {
    const bytes = readFileSync(file)
    const inPool = `${POOL}/${basename(file)}`
    linkSync(file, join(folder, inPool))
    const path = `main/binary-${arch}/Packages`
    const text = `${control}Filename: ${inPool}\nSize: ${String(bytes.byteLength)}\nSHA256: ${hash('sha256', bytes)}\n`
    write(`dists/stable/${path}`, text)
    return ` ${hash('sha256', text)} ${String(Buffer.byteLength(text))} ${path}\n`
  })
  const release = `Origin: Drover
Label: Drover
Suite: stable
Codename: stable
Date: ${new Date(time * 1000).toUTCString().replace('GMT', 'UTC')}
Architectures: ${debs.map(({ arch }) => arch).join(' ')}
Components: main
SHA256:
${indexes.join('')}`
  write('dists/stable/InRelease', signer.clearSign(release))
  write('dists/stable/Release', release)
  write('dists/stable/Release.gpg', signer.detachSign(release))
  write(PUBLIC_KEY_FILE, signer.publicKey)
}
