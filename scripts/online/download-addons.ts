import { mkdirSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { VIP_SETTINGS } from '@drover/protocol'
import { chartSourceOf } from '@drover/protocol/spec'
import { packImages } from '../../packages/cli/src/bundle/pack-images.ts'
import { pullChart } from '../../packages/cli/src/bundle/pull-chart.ts'
import { runOrThrow } from '../../test/lab/command.ts'
import { nativeArch } from '../package/arches.ts'
import type { Downloads } from './download-folder.ts'

/** Pulls images into one archive in the folder, as `drover bundle` does, and returns its path. */
const pullImages = async (images: readonly string[], folder: string): Promise<string> => {
  // It uses nothing of the CLI's I/O but this, for its progress.
  const progress = { err: (text: string): void => void process.stdout.write(`  ${text}`) }
  const { name } = await packImages(progress, images, { folder, arch: nativeArch() })
  return join(folder, name)
}

/** Downloads a built-in add-on's chart at its pinned version, and the images that it needs on this k3s. */
export const downloadAddon = async (name: string, k3s: string, to: Downloads): Promise<string> => {
  const source = chartSourceOf({ name })
  if (source === undefined || source.kind === 'cache') throw new Error(`${name} has no chart to download`)
  const folder = join(to.K3S_ADDONS, name)
  const path = join(folder, 'chart.tgz')
  mkdirSync(folder)
  try {
    const images = await pullChart({ name }, source, { path, k3s })
    await runOrThrow(['tar', '-xzf', path, '-C', to.HELM_CHARTS])
    await pullImages(images, folder)
    return images.join(', ')
  } catch (error) {
    // The tests would take a chart without its images for a complete add-on, and wait for its pods.
    rmSync(folder, { recursive: true })
    throw error
  }
}

export const downloadKubeVip = async (to: Downloads): Promise<string> => {
  // An interrupted pull leaves layers in its folder, and hosts get everything in K3S_IMAGES.
  const archive = await pullImages([VIP_SETTINGS.image], to.K3S_ADDONS)
  renameSync(archive, join(to.K3S_IMAGES, 'kube-vip.tar'))
  return 'pulled'
}
