import { DroverError } from '../errors/index.ts'
import { isYamlKeyInManifest, mapYamlStrings } from '../text/map-yaml-strings.ts'
import { findSecretReferences, hasSecretSyntax, replaceReferences, type SecretValues } from './references.ts'

type Replace = (text: string) => string

const mapReferences = (text: string, replace: Replace): string | null =>
  mapYamlStrings(text, { mayChange: hasSecretSyntax, replace, nestsYaml: isYamlKeyInManifest })

/**
 * Puts the secrets' values in place of the references. In YAML and JSON any value stays one string, and
 * comments are left alone. Throws step.secret if a value is missing or the YAML isn't valid.
 */
export const substituteSecrets = (text: string, values: SecretValues, format: 'text' | 'yaml'): string => {
  const replace: Replace = (part) => replaceReferences(part, values)
  const substituted = format === 'text' ? replace(text) : mapReferences(text, replace)
  if (substituted === null)
    throw new DroverError('step.secret', "a file that refers to a secret isn't valid YAML")
  return substituted
}

/**
 * The sorted names of the secrets that `substituteSecrets` needs for YAML, or null if it would refuse the
 * text.
 */
export const findYamlSecretReferences = (text: string): string[] | null => {
  const names = new Set<string>()
  const mapped = mapReferences(text, (part) => {
    for (const name of findSecretReferences(part)) names.add(name)
    return part
  })
  return mapped === null ? null : [...names].toSorted()
}
