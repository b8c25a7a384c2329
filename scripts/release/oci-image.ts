import { createHash } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { TAR_END, tarEntry, type TarEntry } from '@drover/protocol/node'
import { buildCompressedTar } from '../package/archive.ts'
import { packReleaseEntry } from '../package/release-folder.ts'
import type { Arch } from '../package/arches.ts'
import type { BuildPaths } from '../package/runtime.ts'
import { IMAGE_DATA, IMAGE_RELEASE, IMAGE_USER, imageLayers } from './image-files.ts'

export interface OciImageOptions {
  readonly places: BuildPaths
  readonly version: string
  readonly arch: Arch
  /** The release folder of that architecture. */
  readonly folder: string
  readonly out: string
  readonly fast: boolean
}

const SECOND_NS = 1_000_000_000
const MEDIA_TYPE = 'application/vnd.oci.image'

/** With `localhost/`, no engine looks for a missing image on a public registry. */
export const imageNameOf = (version: string): string => `localhost/drover-coordinator:${version}`

const digestOf = (pieces: readonly Uint8Array[]): string =>
  `sha256:${pieces.reduce((hash, piece) => hash.update(piece), createHash('sha256')).digest('hex')}`

const jsonBytes = (value: unknown): Uint8Array => Buffer.from(JSON.stringify(value))

const tarPieces = (entries: readonly TarEntry[]): readonly Uint8Array[] => [
  ...entries.flatMap(tarEntry),
  TAR_END,
]

const blobOf = (type: string, content: Uint8Array) => {
  const digest = digestOf([content])
  return {
    descriptor: { mediaType: `${MEDIA_TYPE}.${type}`, digest, size: content.byteLength },
    entry: { path: `blobs/${digest.replace(':', '/')}`, mode: 0o644, content },
  }
}

/** Returns the options that the systemd unit gives to Node, which limit the coordinator's memory. */
const nodeOptionsOf = (root: string): readonly string[] => {
  const unit = readFileSync(join(root, 'deploy/systemd/drover-coordinator.service'), 'utf8')
  return (/^ExecStart=(.*)$/m.exec(unit)?.[1] ?? '').split(' ').filter((word) => word.startsWith('--'))
}

const runtimeConfigOf = ({ places, version }: OciImageOptions) => ({
  User: `${String(IMAGE_USER)}:${String(IMAGE_USER)}`,
  Entrypoint: [`${IMAGE_RELEASE}/node`, ...nodeOptionsOf(places.root), '/usr/local/bin/drover-coordinator'],
  Cmd: ['serve'],
  Env: [
    'PATH=/usr/local/bin',
    'HOME=/tmp',
    `DROVER_HOME=${IMAGE_DATA}`,
    'DROVER_CONTAINER=1',
    'NODE_ENV=production',
    'MALLOC_ARENA_MAX=2',
  ],
  WorkingDir: '/tmp',
  Volumes: { [IMAGE_DATA]: {} },
  ExposedPorts: { '8443/tcp': {} },
  StopSignal: 'SIGTERM',
  // Docker's extension. Podman ignores it in an OCI image, so the compose file repeats it.
  Healthcheck: {
    Test: ['CMD', 'drover-coordinator', 'health'],
    Interval: 30 * SECOND_NS,
    Timeout: 15 * SECOND_NS,
    StartPeriod: 60 * SECOND_NS,
  },
  Labels: {
    'org.opencontainers.image.title': 'Drover coordinator',
    'org.opencontainers.image.version': version,
  },
})

/**
 * Writes the coordinator's image, and returns its path. The file is a tar of an OCI image layout, plus the
 * manifest.json that `docker load` reads.
 */
export const writeOciImage = async (options: OciImageOptions): Promise<string> => {
  const { places, version, arch, folder, out, fast } = options
  const layers: ReturnType<typeof blobOf>[] = []
  const diffIds: string[] = []
  for (const entries of imageLayers(places.root, arch, folder)) {
    const packed = entries.map((entry) => packReleaseEntry(entry, fast ? 1 : 9))
    layers.push(blobOf('layer.v1.tar+gzip', await buildCompressedTar(packed, places.cache)))
    diffIds.push(digestOf(tarPieces(entries)))
  }
  const platform = { architecture: arch, os: 'linux' }
  const created = new Date(0).toISOString()
  const config = blobOf(
    'config.v1+json',
    jsonBytes({
      created,
      ...platform,
      config: runtimeConfigOf(options),
      rootfs: { type: 'layers', diff_ids: diffIds },
      history: layers.map(() => ({ created })),
    }),
  )
  const manifest = blobOf(
    'manifest.v1+json',
    jsonBytes({
      schemaVersion: 2,
      mediaType: `${MEDIA_TYPE}.manifest.v1+json`,
      config: config.descriptor,
      layers: layers.map(({ descriptor }) => descriptor),
    }),
  )
  const name = imageNameOf(version)
  const annotations = { 'io.containerd.image.name': name, 'org.opencontainers.image.ref.name': name }
  const documents = {
    'oci-layout': { imageLayoutVersion: '1.0.0' },
    'index.json': {
      schemaVersion: 2,
      mediaType: `${MEDIA_TYPE}.index.v1+json`,
      manifests: [{ ...manifest.descriptor, platform, annotations }],
    },
    'manifest.json': [
      { Config: config.entry.path, RepoTags: [name], Layers: layers.map(({ entry }) => entry.path) },
    ],
  }
  const entries = [
    ...Object.entries(documents).map(([path, value]) => ({ path, mode: 0o644, content: jsonBytes(value) })),
    ...['blobs/', 'blobs/sha256/'].map((path) => ({ path, mode: 0o755, content: new Uint8Array() })),
    ...[manifest, config, ...layers].map(({ entry }) => entry),
  ]
  const file = join(out, `drover-coordinator-${version}-linux-${arch}.oci.tar`)
  writeFileSync(file, Buffer.concat(tarPieces(entries)))
  return file
}

/** Writes the compose file for this version's image, and returns its path. */
export const writeComposeFile = ({
  places,
  version,
  out,
}: Pick<OciImageOptions, 'places' | 'version' | 'out'>): string => {
  const template = readFileSync(join(places.root, 'deploy/container/compose.yaml'), 'utf8')
  const file = join(out, 'compose.yaml')
  writeFileSync(file, template.replace(imageNameOf('VERSION'), imageNameOf(version)))
  return file
}
