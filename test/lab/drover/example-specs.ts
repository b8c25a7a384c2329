import { createHash } from 'node:crypto'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import type { AddonSpec } from '@drover/protocol'
import { parse } from 'yaml'
import type { Site } from './site.ts'

/** An example spec as parsed from its YAML file. */
export type ExampleSpec = Readonly<Record<string, unknown>> & { readonly addons: readonly AddonSpec[] }

/**
 * Lists an add-on's files with the given extension, in the directory named by `K3S_ADDONS`. Pass '' as the
 * add-on for the files that all add-ons share.
 */
export const addonFiles = (addon: string, ending: '.tar' | '.tgz'): readonly string[] => {
  const { K3S_ADDONS: all, K3S_BIN: real } = process.env
  if (all === undefined || real === undefined || !existsSync(join(all, addon))) return []
  return readdirSync(join(all, addon))
    .filter((name) => name.endsWith(ending))
    .map((name) => join(all, addon, name))
}

/** Checks whether a real k3s and the add-on's chart are available on this machine. */
export const canRunAddon = (addon: string): boolean => addonFiles(addon, '.tgz').length > 0

/** k3s's own components that need an image, with the name of its archive in `K3S_IMAGES`. */
const COMPONENT_IMAGES = {
  coredns: 'coredns.tar',
  'local-storage': 'local-path-provisioner.tar',
  'metrics-server': 'metrics-server.tar',
}

const hasImage = (archive: string): boolean => {
  const { K3S_IMAGES: folder, K3S_BIN: real } = process.env
  return folder !== undefined && real !== undefined && existsSync(join(folder, archive))
}

/**
 * For `describe.skipIf`: checks for a real k3s, the images of its own components and the given add-ons, and
 * prints what is missing.
 */
export const skipWithoutWorkloads = (scenario: string, addons: readonly string[] = []): boolean => {
  const missing = [
    ...(process.env['K3S_BIN'] === undefined ? ['K3S_BIN'] : []),
    ...Object.values(COMPONENT_IMAGES)
      .filter((archive) => !hasImage(archive))
      .map((archive) => `${archive} in K3S_IMAGES`),
    ...addons.filter((addon) => !canRunAddon(addon)).map((addon) => `${addon}/ in K3S_ADDONS`),
  ]
  if (missing.length > 0)
    process.stdout.write(`${scenario}: skipped, because it needs ${missing.join(', ')}\n`)
  return missing.length > 0
}

const importArtifact = async (
  site: Site,
  kind: string,
  path: string,
): Promise<{ name: string; sha256: string }> => {
  await site.must(['artifacts', 'import', path, '--kind', kind, '--version', site.k3s.version])
  return { name: basename(path), sha256: createHash('sha256').update(readFileSync(path)).digest('hex') }
}

/**
 * Loads a spec from `deploy/examples` and adapts it to the lab's network and admin address. Keeps the
 * `wanted` add-ons that can run here, served from the coordinator's cache. Disables the k3s components whose
 * images aren't available.
 */
export const loadExampleSpec = async (
  site: Site,
  file: string,
  wanted: readonly string[] = [],
): Promise<ExampleSpec> => {
  const text = readFileSync(new URL(`../../../deploy/examples/${file}.yaml`, import.meta.url), 'utf8')
    .replace(/admins: \[.*?\]/, `admins: [${site.lab.admin.address}/32]`)
    .replaceAll(/192\.168\.\d+\./g, '10.0.0.')
  const parsed = parse(text) as Partial<ExampleSpec> & { readonly options?: object }
  const charts = wanted.filter(canRunAddon)
  const archives = charts.length === 0 ? [] : ['', ...charts].flatMap((name) => addonFiles(name, '.tar'))
  const amd64 = []
  for (const path of archives) amd64.push(await importArtifact(site, 'images', path))
  const addons: AddonSpec[] = []
  for (const addon of (parsed.addons ?? []).filter(({ name }) => wanted.includes(name))) {
    const [chart] = addonFiles(addon.name, '.tgz')
    if (chart !== undefined)
      addons.push({ ...addon, chart: `sha256:${(await importArtifact(site, 'chart', chart)).sha256}` })
    else if (addon.manifest !== undefined) addons.push(addon)
  }
  const disable = [
    ...Object.entries(COMPONENT_IMAGES).flatMap(([name, archive]) => (hasImage(archive) ? [] : [name])),
    'servicelb',
    'traefik',
  ]
  return {
    ...parsed,
    k3s: { version: site.k3s.version, origin: 'cache', images: { amd64 } },
    options: { ...parsed.options, disable },
    addons,
  }
}

/** Applies a spec and waits for its run to finish. */
export const applySpec = (site: Site, spec: object): Promise<string> =>
  site.must(['apply', '-f', site.spec('applied', JSON.stringify(spec)), '--yes', '--wait'], {
    timeoutMs: 900_000,
  })

/** Plans a spec. Returns the exit code and the output, collapsed to one line. */
export const planSpec = async (site: Site, spec: object): Promise<{ code: number | null; text: string }> => {
  const { code, stdout, stderr } = await site.drover([
    'plan',
    '-f',
    site.spec('planned', JSON.stringify(spec)),
  ])
  return { code, text: `${stdout}${stderr}`.replaceAll(/\s+/g, ' ') }
}
