import { createHash } from 'node:crypto'
import { mkdirSync, writeFileSync } from 'node:fs'
import { gzipSync } from 'node:zlib'
import type { StepParams } from '@drover/protocol'
import {
  type BundledRelease,
  releaseIdOf,
  type ReleaseManifest,
  toAgentRelease,
} from '@drover/protocol/agent-update'
import { signingKeyFromSeed, type SigningKey, signRelease, tarPadding } from '@drover/protocol/node'

const sha256Of = (bytes: Uint8Array | string): string => createHash('sha256').update(bytes).digest('hex')

/** Returns the same release key for the same number. */
export const testReleaseKey = (number: number): SigningKey => signingKeyFromSeed(Buffer.alloc(32, number))

/** A release of tiny files, which are the same for both architectures. */
export type TestRelease = {
  readonly id: string
  readonly contents: Readonly<Record<string, string>>
  readonly releases: readonly BundledRelease[]
  readonly archive: Buffer
  /** Returns the compressed file with this hash. */
  readonly part: (sha256: string) => Buffer | undefined
}

export const buildTestRelease = (
  version: string,
  changed: Readonly<Record<string, string>> = {},
): TestRelease => {
  const contents = {
    node: 'a Node',
    'agent.cjs': `the agent ${version}`,
    'drover-agent.service': `[Unit]\nDescription=${version}\n`,
    ...changed,
  }
  const parts = Object.values(contents).map((text) =>
    gzipSync(Buffer.concat([Buffer.from(text), tarPadding(text.length)])),
  )
  const files = Object.entries(contents).map(([name, text], at) => {
    const offset = Buffer.concat(parts.slice(0, at)).length
    const part = parts[at] ?? Buffer.alloc(0)
    return {
      name,
      bytes: text.length,
      sha256: sha256Of(text),
      gzip: { offset, bytes: part.length, sha256: sha256Of(part) },
    }
  })
  return {
    id: releaseIdOf({ version, files }),
    contents,
    releases: (['amd64', 'arm64'] as const).map((arch) => ({ arch, version, files })),
    archive: Buffer.concat(parts),
    part: (sha256) => parts.find((part) => sha256Of(part) === sha256),
  }
}

/** The parameters of `agent.update`. By default, the key number 1 signs, until the year 2100. */
export const updateParamsOf = (
  { releases }: Pick<TestRelease, 'releases'>,
  { key = testReleaseKey(1), ...manifest }: Partial<ReleaseManifest> & { readonly key?: SigningKey } = {},
): StepParams<'agent.update'> => ({
  signed: signRelease(
    { signedAt: 1000, expiresAt: Date.UTC(2100, 0), releases: releases.map(toAgentRelease), ...manifest },
    key,
  ),
  rotations: [],
  downloads: (releases[0]?.files ?? []).map(({ name, gzip: { bytes, sha256 } }) => ({ name, bytes, sha256 })),
})

/** Writes the `assets` folder of a release that has this Drover agent. */
export const writeTestAssets = (folder: string, { id, releases, archive }: TestRelease): void => {
  const bundle = {
    id,
    compression: 'gz',
    file: 'agent.tar.gz',
    size: archive.length,
    sha256: sha256Of(archive),
  }
  mkdirSync(`${folder}/assets`, { recursive: true })
  writeFileSync(`${folder}/assets/agent.tar.gz`, archive)
  writeFileSync(`${folder}/assets/install.sh`, "BUNDLES='' # @BUNDLES@\n")
  const bundles = releases.map((release) => ({ ...bundle, arch: release.arch, release }))
  writeFileSync(`${folder}/assets/agent-bundles.json`, JSON.stringify(bundles))
}
