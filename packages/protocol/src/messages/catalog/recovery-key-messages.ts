export const RECOVERY_KEY_MESSAGES = {
  'finding.no-recovery-key':
    "there is no recovery key, so no backup can be opened if the coordinator's machine is lost",
  'finding.signing-key-staged':
    "the new signing key isn't in use, because no backup that holds it has left the coordinator's machine",
  'finding.signing-key-ready':
    "the new signing key is ready, and takes effect at the coordinator's next start",
} as const
