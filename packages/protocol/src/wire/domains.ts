/**
 * The domain separation string for each kind of signature. The domain and a zero byte precede the signed
 * bytes, so a signature made for one purpose never verifies for another.
 */
export const SIGNATURE_DOMAINS = {
  helloNode: 'drover1 hello node',
  helloToken: 'drover1 hello token',
  accept: 'drover1 accept',
  refuse: 'drover1 refuse',
  frameToCoordinator: 'drover1 frame a2c',
  frameToAgent: 'drover1 frame c2a',
  enrolment: 'drover1 enrolment',
  order: 'drover1 order',
  grant: 'drover1 grant',
  sealKey: 'drover1 seal key',
  rotateNode: 'drover1 rotate node',
  rotateCoordinator: 'drover1 rotate coordinator',
  epochStatement: 'drover1 epoch statement',
  revoke: 'drover1 revoke',
  auditHead: 'drover1 audit head',
  backupManifest: 'drover1 backup manifest',
  releaseRoot: 'drover1 release root',
  releaseTargets: 'drover1 release targets',
  catalogue: 'drover1 catalogue',
} as const

export type SignatureDomain = (typeof SIGNATURE_DOMAINS)[keyof typeof SIGNATURE_DOMAINS]

/** The prefixes of the handshake's transcript hash and session id hash. They are only hashed, never signed. */
export const HANDSHAKE_HASH_PREFIXES = {
  transcript: 'drover1 transcript',
  session: 'drover1 session',
} as const
