// Sorts broken promises by what they would cost a user.

/** The worst comes first. A promise that says nothing else has given wrong advice, or a wrong plan. */
export const HARMS = {
  data: 'data lost, or its loss advised',
  down: 'the cluster left down',
  advice: 'wrong advice',
  model: 'errors of the model',
} as const
export type Harm = keyof typeof HARMS

/** Marks the description of a broken promise, which others then add to. */
export const harming = (harm: Harm, broken: string): string => `[${harm}] ${broken}`

export const harmOf = (broken: string): Harm =>
  (Object.keys(HARMS) as Harm[]).find((harm) => broken.includes(harming(harm, ''))) ?? 'advice'
