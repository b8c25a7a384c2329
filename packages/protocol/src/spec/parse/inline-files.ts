/** The contents of the files that a spec refers to, keyed by the name used in the spec. */
export type SpecFiles = Readonly<Record<string, string>>

type Fields = Readonly<Record<string, unknown>>

const isFields = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

const withFile = (addon: unknown, files: SpecFiles): unknown => {
  const name = isFields(addon) ? addon['manifest'] : undefined
  return isFields(addon) && typeof name === 'string' && Object.hasOwn(files, name)
    ? { ...addon, manifest: files[name] }
    : addon
}

/**
 * Replaces each manifest file name in a spec with the file's content. The result is what gets validated,
 * approved and stored.
 */
export const inlineSpecFiles = (spec: unknown, files: SpecFiles): unknown =>
  isFields(spec) && Array.isArray(spec['addons'])
    ? { ...spec, addons: spec['addons'].map((addon: unknown) => withFile(addon, files)) }
    : spec
