import * as z from 'zod'
import { NameSchema } from '../base/ids.ts'

export const MAX_FILE_CHARS = 262_144

/** A file that Drover writes on the cluster's hosts. */
export const FileSpecSchema = z.strictObject({
  path: z.string().max(200).describe('where the file is written, such as /etc/rancher/k3s/audit.yaml'),
  content: z.string().max(MAX_FILE_CHARS).describe("the file's text"),
  from: z
    .string()
    .max(300)
    .optional()
    .describe('instead of content: a file to read it from, relative to the spec'),
  hosts: z
    .union([z.enum(['all', 'servers', 'agents']), z.array(NameSchema).min(1).max(1000)])
    .optional()
    .describe('which hosts get it: all, servers, agents or a list of names; default: all'),
})
export type FileSpec = z.infer<typeof FileSpecSchema>

const registryName = z
  .string()
  .regex(
    /^(?:\*|(?:[A-Za-z0-9][\w.-]{0,252}|\[[0-9A-Fa-f:]+\])(?::\d{1,5})?)$/,
    'must be a registry as it appears in image names, such as registry.example.org:5000, without a scheme or path',
  )

const text = (description: string) => z.string().min(1).max(1000).optional().describe(description)

const MirrorSchema = z.strictObject({
  endpoint: z
    .array(z.string().min(1).max(500))
    .max(16)
    .optional()
    .describe('the URLs to pull from, in order; the registry itself is tried last'),
  rewrite: z
    .record(z.string().max(500), z.string().max(500))
    .optional()
    .describe('regular expressions for repository names, each with its replacement'),
})

const AuthSchema = z.strictObject({
  username: text('the user name'),
  password: text('the password, as ${secret:NAME}'),
  auth: text('instead of both: USER:PASSWORD in base64, as ${secret:NAME}'),
  identity_token: text('a token for which the registry issues access tokens, as ${secret:NAME}'),
})

const RegistryConfigSchema = z.strictObject({
  auth: AuthSchema.optional().describe('the login'),
  tls: z
    .strictObject({
      ca_file: text("the path of the registry's CA certificate on the hosts"),
      cert_file: text('the path of a client certificate on the hosts'),
      key_file: text("the path of that certificate's key on the hosts"),
      insecure_skip_verify: z.boolean().optional().describe("true: don't verify the registry's certificate"),
    })
    .optional()
    .describe('certificates for the connection'),
})

/** The content of k3s's `registries.yaml`. */
export const RegistriesSpecSchema = z.strictObject({
  mirrors: z
    .record(registryName, MirrorSchema.nullable())
    .optional()
    .describe('where to pull the images of each registry from; "*" stands for all others'),
  configs: z
    .record(registryName, RegistryConfigSchema.nullable())
    .optional()
    .describe('the login and certificates for each registry or mirror, by its host name and port'),
  auths: z
    .record(z.string().max(300), AuthSchema)
    .optional()
    .describe('logins in an older form, which k3s ignores; use configs'),
})
export type RegistriesSpec = z.infer<typeof RegistriesSpecSchema>
