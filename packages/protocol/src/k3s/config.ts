import * as z from 'zod'

const word = z
  .string()
  .min(1)
  .max(4096)
  .regex(
    /^[^\p{Cc}\p{Cf}\p{Zl}\p{Zp}-][^\p{Cc}\p{Cf}\p{Zl}\p{Zp}]*$/u,
    "can't start with a dash or contain control characters",
  )

/** A value in a k3s config file: a string, a list of strings, an integer or a boolean. */
export const ConfigValueSchema = z.union([z.boolean(), z.int(), word, z.array(word).max(64)])
export type ConfigValue = z.infer<typeof ConfigValueSchema>

/** A k3s config, as a map from flag name (without the leading dashes) to value. */
export const K3sConfigSchema = z.record(z.string().regex(/^[a-z][a-z0-9-]{0,63}$/), ConfigValueSchema)
export type K3sConfig = z.infer<typeof K3sConfigSchema>

const scalar = (value: string | number | boolean): string =>
  typeof value === 'string' ? JSON.stringify(value) : String(value)

const DROP_IN_HEADER =
  '# Written by Drover; changes here are overwritten. Put your own settings into a later file of this folder.'

/**
 * Renders Drover's k3s config drop-in. Keys are sorted and strings are quoted as JSON (valid YAML 1.2), so
 * equal settings give identical bytes.
 */
export const renderK3sConfig = (config: K3sConfig, head = DROP_IN_HEADER): string => {
  const keys = Object.keys(config).toSorted()
  const lines = keys.map((key) => {
    const value = config[key]
    if (value === undefined) return ''
    if (Array.isArray(value)) return `${key}:\n${value.map((item) => `  - ${scalar(item)}\n`).join('')}`
    return `${key}: ${scalar(value)}\n`
  })
  return `${head}\n${lines.join('')}`
}

/**
 * Removes `server` and `cluster-init`, which k3s only uses to join or create a cluster when it has no data
 * yet.
 */
export const withoutJoinSettings = (text: string): string =>
  text.replaceAll(/^(?:server|cluster-init): .*\n?/gm, '')

/**
 * Returns the settings that require a k3s restart when changed: everything except `server`, `cluster-init`
 * and the initial Node labels and taints. For a Drover agent that can't update labels without a restart,
 * {@link withoutJoinSettings} is used instead.
 */
export const restartRelevantConfig = (text: string): string =>
  withoutJoinSettings(text).replaceAll(/^node-(?:label|taint):\n(?: {2}- .*\n?)*/gm, '')

/** Returns the `server` URL from Drover's k3s drop-in, or null if it is not set. */
export const serverUrlFromConfig = (text: string): string | null =>
  /^server: "([^"\\]+)"$/m.exec(text)?.[1] ?? null

/** Returns the Node's name from the text of Drover's drop-in, or null if it has none. */
export const nodeNameFromConfig = (text: string): string | null =>
  /^node-name: "(.+)"$/m.exec(text)?.[1] ?? null

/** Returns the first `node-ip` from Drover's k3s drop-in, or null if it is not set. */
export const nodeIpFromConfig = (text: string): string | null =>
  /^node-ip: "?([^"\s,]+)[^"\s]*"?$/m.exec(text)?.[1] ?? null
