import { mkdtempDisposable, readdir, rename, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type AddonSpec, builtInAddonChart, k3sAddonName } from '@drover/protocol'
import { chartNamespaceOf, type ChartSource } from '@drover/protocol/spec'
import * as z from 'zod'
import { CliError } from '../cli-error.ts'
import { findImages } from './find-images.ts'
import { MissingToolError, runTool } from './run-tool.ts'

/** A source that helm can pull from. */
export type RemoteChartSource = Exclude<ChartSource, { kind: 'cache' }>

const RepositoriesSchema = z.array(z.object({ name: z.string(), url: z.string() }))

const withoutSlash = (url: string): string => url.replace(/\/$/, '')

/**
 * Returns the name under which the user has added a repository to helm. Only hosts can read the repository
 * credentials of a spec, so the pull needs the user's own. helm uses the user's credentials when the
 * repository is given by name.
 */
const repositoryNameOf = async (addon: AddonSpec, url: string): Promise<string> => {
  const listed = await runTool('helm', ['repo', 'list', '-o', 'json']).catch((error: unknown) => {
    if (error instanceof MissingToolError) throw error
    return '[]' // Helm 3 fails if there are no repositories.
  })
  const found = RepositoriesSchema.parse(JSON.parse(listed)).find(
    (one) => withoutSlash(one.url) === withoutSlash(url),
  )
  if (found !== undefined) return found.name
  throw new CliError(1, `the repository of add-on ${addon.name} needs a login, which helm doesn't have`, {
    remedy: `Log in, then run this again: helm repo add ${addon.name} ${url} --username USER`,
  })
}

const sourceArguments = async (addon: AddonSpec, source: RemoteChartSource): Promise<readonly string[]> => {
  const version = addon.version ?? builtInAddonChart(addon)?.version
  const pinned = version === undefined || source.kind === 'archive' ? [] : ['--version', version]
  if (source.kind !== 'repository')
    return [source.url, ...pinned, ...(addon.plainHttp === true ? ['--plain-http'] : [])]
  return addon.auth === undefined
    ? [source.chart, '--repo', source.repo, ...pinned]
    : [`${await repositoryNameOf(addon, source.repo)}/${source.chart}`, ...pinned]
}

/** Writes a file for helm, and returns the option that names it. */
const fileOption = async (option: string, path: string, content: string): Promise<readonly string[]> => {
  await writeFile(path, content)
  return [option, path]
}

/** Includes the values for an upgrade of CRDs, because the cluster may have an older version of the chart. */
const valuesArguments = async (addon: AddonSpec, folder: string): Promise<readonly string[]> => {
  const builtIn = builtInAddonChart(addon)
  const layers = [builtIn?.values, builtIn?.crdUpgradeValues, addon.values].filter((one) => one !== undefined)
  const options = layers.map((values, at) =>
    fileOption('-f', join(folder, `${String(at)}.json`), JSON.stringify(values)),
  )
  return (await Promise.all(options)).flat()
}

/**
 * Pulls an add-on's chart with helm. Returns the images that the chart needs with the add-on's values on the
 * given k3s version.
 */
export const pullChart = async (
  addon: AddonSpec,
  source: RemoteChartSource,
  to: { readonly path: string; readonly k3s: string },
): Promise<readonly string[]> => {
  await using temporary = await mkdtempDisposable(`${to.path}.part-`)
  const tempDir = temporary.path
  const ca = addon.ca === undefined ? [] : await fileOption('--ca-file', join(tempDir, 'ca.pem'), addon.ca)
  await runTool('helm', ['pull', ...(await sourceArguments(addon, source)), ...ca, '--destination', tempDir])
  for (const file of await readdir(tempDir)) if (file !== 'ca.pem') await rename(join(tempDir, file), to.path)
  const cluster = [
    '--namespace',
    chartNamespaceOf(addon),
    '--kube-version',
    to.k3s,
    '--api-versions',
    'monitoring.coreos.com/v1',
  ]
  const args = [
    k3sAddonName(addon.name),
    to.path,
    ...cluster,
    '--skip-tests',
    ...(await valuesArguments(addon, tempDir)),
  ]
  return findImages(await runTool('helm', ['template', ...args]), 'chart')
}
