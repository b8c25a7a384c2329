import { resolve } from 'node:path'
import { type AddonSpec, VIP_SETTINGS } from '@drover/protocol'
import { chartSourceOf } from '@drover/protocol/spec'
import type { Io } from '../io.ts'
import { sha256OfFile } from './download-file.ts'
import { findImages } from './find-images.ts'
import { addonsInSpec, chartFileName, hasKubeVip } from './offline-spec.ts'
import { packImages } from './pack-images.ts'
import { pullChart } from './pull-chart.ts'
import type { Arch, ReleaseFile } from './release-files.ts'
import { MissingToolError } from './run-tool.ts'

/**
 * The target folder, host architectures and k3s version. `manifests` holds the contents of the add-ons'
 * manifest files.
 */
export type PackAddonsOptions = {
  readonly folder: string
  readonly archs: readonly Arch[]
  readonly k3s: string
  readonly manifests: Readonly<Record<string, string>>
}

/** The files written to the bundle, and one explanation for each item that was skipped. */
export type PackAddonsResult = { readonly files: ReleaseFile[]; readonly skipped: string[] }

type AddonArtifacts = Partial<PackAddonsResult> & { readonly images?: readonly string[] }

/**
 * If helm or skopeo isn't installed, reports the charts or images as skipped instead of failing. The bundle
 * is still useful without them, because hosts may have a private registry.
 */
const skipIfToolMissing = (
  whose: readonly string[],
  work: Promise<AddonArtifacts>,
): Promise<AddonArtifacts> =>
  work.catch((error: unknown) => {
    if (!(error instanceof MissingToolError)) throw error
    return { skipped: whose.map((one) => `${one}: install ${error.message}, and run this again`) }
  })

const collectArtifacts = async (
  io: Io,
  addon: AddonSpec,
  { folder, k3s, manifests }: PackAddonsOptions,
): Promise<AddonArtifacts> => {
  const { manifest = '' } = addon
  const source = chartSourceOf(addon)
  if (source === undefined) {
    const text = manifests[manifest] ?? manifest
    const skipped = /\bHelmChart\b/.test(text)
      ? [`add-on ${addon.name}: the charts of its HelmChart objects, and their images`]
      : []
    return { images: findImages(text, 'manifest'), skipped }
  }
  if (source.kind === 'cache')
    return {
      skipped: [
        `add-on ${addon.name}: its chart comes from the coordinator's cache; remove its chart field to bundle it`,
      ],
    }
  io.err(`chart of ${addon.name}\n`)
  const name = chartFileName(addon.name)
  const path = resolve(folder, name)
  const images = await pullChart(addon, source, { path, k3s })
  return { images, files: [{ name, kind: 'chart', arch: 'amd64', sha256: await sha256OfFile(path) }] }
}

const packImageArchives = async (
  io: Io,
  images: readonly string[],
  { folder, archs }: PackAddonsOptions,
): Promise<AddonArtifacts> => {
  const files: ReleaseFile[] = []
  for (const arch of images.length === 0 ? [] : archs)
    files.push(await packImages(io, images, { folder, arch }))
  return { files }
}

/** Writes the charts, and the images of add-ons and kube-vip, that a spec needs into the bundle folder. */
export const packAddons = async (
  io: Io,
  spec: string,
  options: PackAddonsOptions,
): Promise<PackAddonsResult> => {
  const needs = new Map<string, AddonArtifacts>(
    hasKubeVip(spec) ? [['vip', { images: [VIP_SETTINGS.image] }]] : [],
  )
  for (const addon of addonsInSpec(spec, options.manifests)) {
    if (addon.managed === false) continue
    const whose = `add-on ${addon.name}`
    needs.set(whose, await skipIfToolMissing([whose], collectArtifacts(io, addon, options)))
  }
  const wanted = [...new Set([...needs.values()].flatMap(({ images = [] }) => images))].toSorted()
  const whose = [...needs].flatMap(([one, { images = [] }]) =>
    images.length === 0 ? [] : [`${one}, its images`],
  )
  const all = [...needs.values(), await skipIfToolMissing(whose, packImageArchives(io, wanted, options))]
  return {
    files: all.flatMap(({ files = [] }) => files),
    skipped: all.flatMap(({ skipped = [] }) => skipped),
  }
}
