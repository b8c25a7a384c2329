import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import * as z from 'zod'
import { Sha256Schema } from '@drover/protocol'
import { bundledReleaseSchema } from '@drover/protocol/agent-update'

const BundleSchema = z.object({
  arch: z.enum(['amd64', 'arm64']),
  compression: z.enum(['xz', 'gz']),
  file: z.string().regex(/^[A-Za-z0-9._+-]+$/),
  size: z.int(),
  sha256: Sha256Schema,
  id: z
    .string()
    .regex(/^[\w.+-]+$/)
    .optional(),
  release: bundledReleaseSchema().optional(),
})

/** An agent bundle that hosts download, with its path and expected hash. */
export type AgentBundle = z.infer<typeof BundleSchema> & { readonly path: string }
/**
 * Static files shipped with the coordinator: the installer script, the agent bundles, and the web page's
 * files by name.
 */
export type Assets = {
  readonly installer: string
  readonly bundles: readonly AgentBundle[]
  readonly page: ReadonlyMap<string, Buffer>
}

const readPage = (folder: string): Assets['page'] =>
  new Map(
    (existsSync(folder) ? readdirSync(folder) : []).map((name) => [name, readFileSync(join(folder, name))]),
  )

/**
 * Reads a release's assets folder. If it is absent the coordinator still runs, and /install.sh reports what
 * is missing.
 */
export const readAssets = (folder: string): Assets => {
  const manifest = join(folder, 'agent-bundles.json')
  const script = join(folder, 'install.sh')
  const page = readPage(join(folder, 'page'))
  if (!existsSync(manifest) || !existsSync(script)) return { installer: '', bundles: [], page }
  const listed = z.array(BundleSchema).parse(JSON.parse(readFileSync(manifest, 'utf8')))
  return {
    page,
    installer: readFileSync(script, 'utf8'),
    bundles: listed.map((bundle) => ({ ...bundle, path: join(folder, bundle.file) })),
  }
}

/** Fills this coordinator's TLS pin, version and bundle hashes into the installer script. */
export const renderInstaller = (assets: Omit<Assets, 'page'>, pin: string, version: string): string => {
  const lines = assets.bundles.map(({ arch, compression, sha256, size, id = '' }) =>
    `${arch} ${compression} ${sha256} ${String(size)} ${id}`.trim(),
  )
  return assets.installer
    .replace(/^BUNDLES=.*# @BUNDLES@$/m, () => `BUNDLES='${lines.join('\n')}'`)
    .replace(/^PIN=.*# @PIN@$/m, () => `PIN='${pin}'`)
    .replace(/^VERSION=.*# @VERSION@$/m, () => `VERSION='${version}'`)
}
