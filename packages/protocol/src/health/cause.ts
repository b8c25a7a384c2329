/**
 * The text for one reason of a condition. The templates may use `{cluster}`, `{host}`, `{node}`, `{unit}`
 * (k3s or k3s-agent) and `{subject}`.
 */
export type Cause = {
  /** What is wrong and why, as one sentence without the full stop. */
  readonly message: string
  /** What the operator should do first. If there is no `command`, the advice is the whole remedy. */
  readonly advice?: string
  /** The complete command that fixes the problem. Omitted if Drover can't fix it. */
  readonly command?: string
}

/** Causes by reason. */
export type Causes = Readonly<Record<string, Cause>>

/** Makes a cluster's hosts match its approved spec again. */
export const APPLY_COMMAND = 'drover apply {cluster}'

/** A remedy for a specific cluster, used when the reason alone doesn't determine the right remedy. */
export type CauseFix = Pick<Cause, 'advice' | 'command'>
