export { AGENT_LAYOUT, AGENT_TRIAL_SECONDS } from './layout.ts'
export {
  type AgentRelease,
  type BundledRelease,
  bundledReleaseSchema,
  compareVersions,
  type KeyRotation,
  keyRotationsSchema,
  MAX_KEY_ROTATIONS,
  releaseDigestOf,
  releaseIdOf,
  type ReleaseManifest,
  type SignedRelease,
  signedReleaseSchema,
  toAgentRelease,
  versionOfReleaseId,
} from './release.ts'
export {
  type AgentUpdateBody,
  type AgentUpdateSettings,
  type HostUpdate,
  type HostUpdateState,
  isUpdatable,
} from './resources.ts'
