import { mkdtemp, readdir, rename, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { addonName, type AddonSpec, type Chart } from '@drover/protocol'
import { imagesIn } from './images-in.ts'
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
  const work = await mkdtemp(`${to.path}.part-`)
  try {
    await runTool('helm', ['pull', ...sourceOf(addon, known), '--destination', work])
    for (const file of await readdir(work)) await rename(join(work, file), to.path)
    const [own, asked] = [join(work, 'own.json'), join(work, 'asked.json')]
    await writeFile(own, JSON.stringify(known.values))
    await writeFile(asked, JSON.stringify(addon.values ?? {}))
    const where = [
      '--namespace',
      known.space,
      '--kube-version',
      to.k3s,
      '--api-versions',
      'monitoring.coreos.com/v1',
    ]
    const args = [addonName(addon.name), to.path, ...where, '--skip-tests', '-f', own, '-f', asked]
    return imagesIn(await runTool('helm', ['template', ...args]), 'chart')
  } finally {
    await rm(work, { recursive: true, force: true })
  }
}
