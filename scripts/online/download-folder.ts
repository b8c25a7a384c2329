import { mkdirSync } from 'node:fs'
import { join } from 'node:path'

/** Where the downloads go, by the variable that gives each to the tests. */
export type Downloads = Readonly<
  Record<
    'K3S_BIN' | 'K3S_IMAGES' | 'K3S_REGISTRY_IMAGES' | 'K3S_ADDONS' | 'HELM_CHARTS' | 'RESTIC_BIN',
    string
  >
>

export const layOutDownloads = (folder: string): Downloads => {
  const subfolder = (name: string): string => {
    mkdirSync(join(folder, name))
    return join(folder, name)
  }
  return {
    K3S_BIN: join(folder, 'k3s'),
    K3S_IMAGES: subfolder('images'),
    K3S_REGISTRY_IMAGES: subfolder('registry-images'),
    K3S_ADDONS: subfolder('addons'),
    HELM_CHARTS: subfolder('charts'),
    RESTIC_BIN: join(folder, 'restic'),
  }
}
