import type { Advice } from '../messages/remedy.ts'

/**
 * The text for one reason of a condition. The templates may use `{cluster}`, `{host}`, `{node}`, `{unit}`
 * (k3s or k3s-agent) and `{subject}`. It has no `remedy` if Drover can't fix it.
 */
export type Cause = Advice & {
  /** What is wrong and why, as one sentence without the full stop. */
  readonly message: string
  /** What the operator should do first. */
  readonly advice?: string
}

/** Causes by reason. */
export type Causes = Readonly<Record<string, Cause>>

/** A remedy for a specific cluster, used when the reason alone doesn't determine the right remedy. */
export type CauseFix = Pick<Cause, 'advice' | 'remedy' | 'orElse'>
