import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { K3sVersionSchema, NameSchema } from '@drover/protocol'
import * as z from 'zod'
import { CliError } from '../cli-error.ts'

const FILE_NAME = /^[A-Za-z0-9][\w.+-]{0,199}$/

const BundleSchema = z.strictObject({
  format: z.literal(1),
  cluster: NameSchema.describe('whose spec it was made for'),
  version: K3sVersionSchema,
  files: z.array(
    z.strictObject({
      name: z.string().regex(FILE_NAME),
      kind: z.enum(['k3s', 'images', 'chart', 'restic']),
      arch: z.enum(['amd64', 'arm64']),
      sha256: z.string().regex(/^[0-9a-f]{64}$/),
    }),
  ),
})
/** The contents of an air-gap bundle, as listed in its `bundle.json`. */
export type Bundle = z.infer<typeof BundleSchema>

/** The file that lists all other files in a bundle. */
export const BUNDLE_INDEX_FILE = 'bundle.json'

/** Returns the name of the bundle's spec file, which refers to the bundled artifacts. */
export const bundleSpecFileName = (cluster: string): string => `${cluster}.yaml`

/** Reads a bundle's index. Throws if the folder isn't a bundle. */
export const readBundle = (folder: string): Bundle => {
  try {
    return BundleSchema.parse(JSON.parse(readFileSync(join(folder, BUNDLE_INDEX_FILE), 'utf8')))
  } catch (error) {
    const isMissing = (error as NodeJS.ErrnoException).code === 'ENOENT'
    throw new CliError(
      2,
      `${folder} isn't a bundle: ${isMissing ? `it has no ${BUNDLE_INDEX_FILE}` : `its ${BUNDLE_INDEX_FILE} is damaged, or from a newer version of Drover`}`,
      {
        remedy: 'Make one with drover bundle -f SPEC --to FOLDER, on a machine with access to the Internet.',
      },
    )
  }
}
