// Named secrets: how specs refer to them, and how hosts put their values in place.
export {
  findSecretReferences,
  hasSecretSyntax,
  haveSameRevisions,
  namedSecretOf,
  namedSecretValues,
  pickRevisions,
  SecretNameSchema,
  secretReference,
  type SecretRevisions,
  secretRevisionsFor,
  SecretRevisionsSchema,
  type SecretValues,
} from './references.ts'
export { substituteSecrets } from './substitute.ts'
export {
  MAX_SECRET_BYTES,
  type SecretResponse,
  secretValueError,
  type SetSecretResponse,
} from './secret-resource.ts'
