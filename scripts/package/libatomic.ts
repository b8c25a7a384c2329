// Node needs libatomic, which a minimal Linux lacks, so every release has Debian 12's. It needs glibc 2.17.
import { execFileSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { setGlobalProxyFromEnv } from 'node:http'
import { buffer } from 'node:stream/consumers'
import xz from 'xz-decompress'
import { findAptMirror } from './apt-mirror.ts'
import { type Arch, ARCHES } from './arches.ts'
import { InstallError } from './install-error.ts'

export const LIBATOMIC = 'libatomic.so.1'
export const LIBATOMIC_VERSION = '12.2.0-14+deb12u1'

const PACKAGE_SHA256: Readonly<Record<Arch, string>> = {
  amd64: 'fbd4e154a6b444229ea002cc209df099209c0adc09102e5fd21239a3d2b55e2d',
  arm64: '1693aa13ce2b30d061a519fc28b77b9bab8c8e45804ced5969d99821e1bc2159',
}

/** A mirror drops a replaced version, but the snapshot keeps it. */
const DEBIAN_SNAPSHOT = 'http://snapshot.debian.org/archive/debian/20250601T000000Z'
const AR_HEADER_BYTES = 60

const downloadPackage = async (url: string, sha256: string): Promise<Buffer> => {
  const response = await fetch(url, { signal: AbortSignal.timeout(60_000) })
  if (!response.ok) throw new Error(`HTTP ${String(response.status)}`)
  const deb = Buffer.from(await response.bytes())
  if (hash('sha256', deb) !== sha256) throw new Error('the file has another SHA-256')
  return deb
}

/** A deb is an ar archive. Its last member has the files, and that member's header ends with its size. */
const unpackLibrary = async (deb: Buffer, arch: Arch): Promise<Buffer> => {
  const start = deb.indexOf('data.tar.xz') + AR_HEADER_BYTES
  const size = Number(deb.toString('latin1', start - 12, start - 2))
  const packed = ReadableStream.from([deb.subarray(start, start + size)])
  const input = await buffer(new xz.XzReadableStream(packed))
  return execFileSync('tar', ['-xOf', '-', `./usr/lib/${ARCHES[arch].gnu}/${LIBATOMIC}.2.0`], { input })
}

/** Returns the library from the first mirror that has the pinned package. */
export const downloadLibatomic = async (
  arch: Arch,
  mirrors = [findAptMirror('bookworm'), DEBIAN_SNAPSHOT].filter((mirror) => mirror !== undefined),
): Promise<Buffer> => {
  using stack = new DisposableStack()
  stack.defer(setGlobalProxyFromEnv())
  const path = `pool/main/g/gcc-12/${encodeURIComponent(`libatomic1_${LIBATOMIC_VERSION}_${arch}.deb`)}`
  const failures = []
  for (const mirror of mirrors) {
    const url = `${mirror.replace(/\/$/, '')}/${path}`
    const deb = await downloadPackage(url, PACKAGE_SHA256[arch]).catch((error: Error) => error)
    if (!(deb instanceof Error)) return unpackLibrary(deb, arch)
    failures.push(`  ${url}: ${(deb.cause instanceof Error ? deb.cause : deb).message}`)
  }
  throw new InstallError(`Couldn't download Debian's libatomic, which Node needs on ${arch} hosts:
${failures.join('\n')}
Set DROVER_DEBIAN_MIRROR to the URL of a Debian mirror that this machine reaches, then try again.`)
}
