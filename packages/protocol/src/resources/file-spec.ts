import * as z from 'zod'

/** A file that Drover writes on the cluster's hosts. */
export const FileSpecSchema = z.strictObject({
  path: z.string().max(300).describe('where the file is written, such as /etc/rancher/k3s/audit.yaml'),
  content: z.string().describe("the file's text"),
  hosts: z
    .union([z.enum(['all', 'servers', 'agents']), z.array(z.string())])
    .optional()
    .describe('which hosts get it: all, servers, agents or a list of names; default: all'),
})
export type FileSpec = z.infer<typeof FileSpecSchema>

/** The content of k3s's `registries.yaml`. */
export const RegistriesSpecSchema = z.record(z.string(), z.unknown())
