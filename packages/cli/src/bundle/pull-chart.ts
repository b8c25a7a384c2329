import { mkdtemp, readdir, rename, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { k3sAddonName, type AddonSpec, type Chart } from '@drover/protocol'
import { findImages } from './find-images.ts'
import { runTool } from './run-tool.ts'

const sourceOf = ({ chart, version }: AddonSpec, known: Chart): readonly string[] => {
  const pinned = ['--version', version ?? known.version]
  if (chart === undefined) return [known.chart, '--repo', known.repo, ...pinned]
  return chart.startsWith('oci:') ? [chart, ...pinned] : [chart]
}

/**
 * Pulls an add-on's chart with helm. Returns the images that the chart needs with the add-on's values on the
 * given k3s version.
 */
export const pullChart = async (
  addon: AddonSpec,
  known: Chart,
  to: { readonly path: string; readonly k3s: string },
): Promise<readonly string[]> => {
  const tempDir = await mkdtemp(`${to.path}.part-`)
  try {
    await runTool('helm', ['pull', ...sourceOf(addon, known), '--destination', tempDir])
    for (const file of await readdir(tempDir)) await rename(join(tempDir, file), to.path)
    const [defaultValues, specValues] = [join(tempDir, 'own.json'), join(tempDir, 'asked.json')]
    await writeFile(defaultValues, JSON.stringify(known.values))
    await writeFile(specValues, JSON.stringify(addon.values ?? {}))
    const clusterFlags = [
      '--namespace',
      known.space,
      '--kube-version',
      to.k3s,
      '--api-versions',
      'monitoring.coreos.com/v1',
    ]
    const args = [
      k3sAddonName(addon.name),
      to.path,
      ...clusterFlags,
      '--skip-tests',
      '-f',
      defaultValues,
      '-f',
      specValues,
    ]
    return findImages(await runTool('helm', ['template', ...args]), 'chart')
  } finally {
    await rm(tempDir, { recursive: true, force: true })
  }
}
