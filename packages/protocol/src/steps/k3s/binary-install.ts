import * as z from 'zod'
import { Sha256Schema } from '../../base/ids.ts'
import { K3S_LAYOUT } from '../../k3s/paths.ts'
import { K3sVersionSchema } from '../../k3s/version.ts'
import { createMessage } from '../../messages/format-message.ts'
import { defineStep } from '../define-step.ts'
import { predictDriftRepaired } from '../../facts/drift.ts'

const ImageSchema = z.strictObject({
  name: z.string().regex(/^[a-z0-9][a-z0-9._-]{0,120}\.(?:tar|tar\.gz|tar\.zst)$/),
  sha256: Sha256Schema,
})

/** Names the files of a k3s release, and where a host gets them. */
export const releaseParamsSchema = () =>
  z.strictObject({
    version: K3sVersionSchema,
    arch: z.enum(['amd64', 'arm64']),
    sha256: Sha256Schema,
    origin: z
      .enum(['release', 'cache', 'file'])
      .describe("the upstream release, the coordinator's cache, or /var/lib/drover/import"),
    images: z.array(ImageSchema).max(16),
  })

/** Installs the k3s binary and air-gap images, verified by hash, without starting anything. */
export const binaryInstallStep = defineStep({
  kind: 'binary.install',
  summary:
    'Downloads the k3s binary and air-gap images from the given origin, checks the SHA-256 of each, and moves them into place. Beside a k3s that has run already, the binary waits for its next k3s.start.',
  params: releaseParamsSchema,
  result: () => z.strictObject({ bytes: z.int(), from: z.enum(['release', 'cache', 'file', 'present']) }),
  class: () => 'prepare',
  describe: (params) =>
    createMessage('step.binary.install', { version: params.version, origin: params.origin }),
  touches: (params) => [
    { what: 'file', name: K3S_LAYOUT.binary, how: 'made' },
    ...K3S_LAYOUT.links.map((name) => ({ what: 'file' as const, name, how: 'made' as const })),
    { what: 'file', name: `${K3S_LAYOUT.data}/data`, how: 'made' },
    ...params.images.map((image) => ({
      what: 'file' as const,
      name: `${K3S_LAYOUT.images}/${image.name}`,
      how: 'made' as const,
    })),
  ],
  effect: (view, host, params) => {
    const images = Object.fromEntries(params.images.map((image) => [image.name, image.sha256]))
    const seen = view.hosts[host]
    const k3s = seen?.own.k3s
    const hasRun = seen?.own.drift.binary?.hasRun === true && seen.own.binary?.sha256 === params.sha256
    return {
      hosts: {
        [host]: {
          binary: { version: params.version, sha256: params.sha256 },
          images,
          ...(k3s ? { k3s: { ...k3s, current: false, ...(hasRun ? { runs: params.version } : {}) } } : {}),
          ...predictDriftRepaired(seen, ['binary']),
        },
      },
    }
  },
  timeout: 1_800_000,
  undo: 'undoes',
  example: { version: 'v1.36.2+k3s1', arch: 'amd64', sha256: 'a'.repeat(64), origin: 'release', images: [] },
})
