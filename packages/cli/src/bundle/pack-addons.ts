import { resolve } from 'node:path'
import { type AddonSpec, cachedChart, knownChart, VIP } from '@drover/protocol'
import type { Io } from '../io.ts'
import { hashOf } from './download-file.ts'
import { imagesIn } from './images-in.ts'
import { addonsIn, chartName, hasKubeVip } from './offline-spec.ts'
import { packImages } from './pack-images.ts'
import { pullChart } from './pull-chart.ts'
import type { Arch, ReleaseFile } from './release-files.ts'
import { MissingTool } from './run-tool.ts'

/**
 * The target folder, host architectures and k3s version. `manifests` holds the contents of the add-ons'
 * manifest files.
 */
export type Packing = {
  readonly folder: string
  readonly archs: readonly Arch[]
  readonly k3s: string
  readonly beside: Readonly<Record<string, string>>
}

/** The files written to the bundle, and one explanation for each item that was skipped. */
export type Packed = { readonly files: ReleaseFile[]; readonly left: string[] }

type Needs = Partial<Packed> & { readonly images?: readonly string[] }

/**
 * Skips the item if helm or skopeo is missing. The rest of the bundle is still useful, because hosts may have
 * a private registry.
 */
const unlessMissing = (whose: readonly string[], work: Promise<Needs>): Promise<Needs> =>
  work.catch((error: unknown) => {
    if (!(error instanceof MissingTool)) throw error
    return { left: whose.map((one) => `${one}: install ${error.message}, and run this again`) }
  })

const needsOf = async (io: Io, addon: AddonSpec, { folder, k3s, beside }: Packing): Promise<Needs> => {
  const { manifest = '' } = addon
  const known = knownChart(addon)
  if (known === undefined) {
    const text = beside[manifest] ?? manifest
    const left = /\bHelmChart\b/.test(text)
      ? [`add-on ${addon.name}: the charts of its HelmChart objects, and their images`]
      : []
    return { images: imagesIn(text, 'manifest'), left }
  }
  if (cachedChart(addon) !== undefined)
    return {
      left: [`add-on ${addon.name}: its chart is one of the cache; remove chart from it to have it packed`],
    }
  io.err(`chart of ${addon.name}\n`)
  const name = chartName(addon.name)
  const path = resolve(folder, name)
  const images = await pullChart(addon, known, { path, k3s })
  return { images, files: [{ name, kind: 'chart', arch: 'amd64', sha256: await hashOf(path) }] }
}

const archivesOf = async (io: Io, images: readonly string[], { folder, archs }: Packing): Promise<Needs> => {
  const files: ReleaseFile[] = []
  for (const arch of images.length === 0 ? [] : archs)
    files.push(await packImages(io, images, { folder, arch }))
  return { files }
}

/** Writes the charts, and the images of add-ons and kube-vip, that a spec needs into the bundle folder. */
export const packAddons = async (io: Io, spec: string, packing: Packing): Promise<Packed> => {
  const needs = new Map<string, Needs>(hasKubeVip(spec) ? [['vip', { images: [VIP.image] }]] : [])
  for (const addon of addonsIn(spec)) {
    const whose = `add-on ${addon.name}`
    needs.set(whose, await unlessMissing([whose], needsOf(io, addon, packing)))
  }
  const wanted = [...new Set([...needs.values()].flatMap(({ images = [] }) => images))].toSorted()
  const whose = [...needs].flatMap(([one, { images = [] }]) =>
    images.length === 0 ? [] : [`${one}, its images`],
  )
  const all = [...needs.values(), await unlessMissing(whose, archivesOf(io, wanted, packing))]
  return { files: all.flatMap(({ files = [] }) => files), left: all.flatMap(({ left = [] }) => left) }
}
