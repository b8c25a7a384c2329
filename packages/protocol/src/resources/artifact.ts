import * as z from 'zod'
import { ClusterNameSchema, Sha256Schema, TimeSchema } from '../base/ids.ts'

/**
 * A file in the coordinator's cache: a k3s binary, an image archive, a Helm chart (for any architecture),
 * restic, or an agent bundle.
 */
export const ArtifactSchema = z
  .strictObject({
    sha256: Sha256Schema,
    name: z.string().max(128),
    kind: z.enum(['k3s', 'images', 'agent', 'chart', 'restic']),
    version: z.string().max(64),
    arch: z.enum(['amd64', 'arm64']),
    size: z.int(),
    addedAt: TimeSchema,
    importedBy: z.string().optional().describe('the owner of the token that imported it last'),
    missing: z
      .literal(true)
      .optional()
      .describe('the cache has lost the file, for example in a recovery: import it again'),
  })
  .meta({ id: 'Artifact' })
export type Artifact = z.infer<typeof ArtifactSchema>

/** Response of DELETE /artifacts/:sha256. `usedBy` lists the clusters whose hosts install the file. */
export const ArtifactRemovedSchema = z.strictObject({
  removed: Sha256Schema,
  usedBy: z.array(ClusterNameSchema),
})

/** Query of PUT /artifacts/:sha256 (the body is the file itself). */
export const ArtifactQuerySchema = z.strictObject({
  name: z.string().regex(/^[a-z0-9][a-z0-9._-]{0,120}$/),
  kind: z.enum(['k3s', 'images', 'chart', 'restic']),
  version: z.string().max(64),
  arch: z.enum(['amd64', 'arm64']),
})
