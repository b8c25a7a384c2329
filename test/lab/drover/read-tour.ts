/**
 * A runnable code block of the README tour. `on` says where it runs, `paste` lists the hosts on which the
 * command that it prints is then run, and `needsK3s` says whether it needs the k3s binary.
 */
export type ReadmeTourBlock = {
  readonly on: string
  readonly paste: readonly string[]
  readonly needsK3s: boolean
  readonly text: string
}

const BLOCK = /^<!-- tour: (.*) -->\n```sh tour\n([^]*?)^```$/gm
const FENCE = /^```sh tour$/gm
const WHERE = /^(in the repository|on (one|each host))(?:, paste on ([a-z ]+)|(, needs k3s))?$/

/** Parses a page's tour blocks in order. Throws if a block doesn't say where it runs. */
export const parseReadmeTour = (page: string): readonly ReadmeTourBlock[] => {
  const blocks = [...page.matchAll(BLOCK)].map(([, where = '', text = '']) => blockOf(where, text))
  const fences = page.match(FENCE)?.length ?? 0
  if (fences !== blocks.length)
    throw new Error(`${String(fences)} blocks are to be typed, ${String(blocks.length)} say where`)
  return blocks
}

const blockOf = (where: string, text: string): ReadmeTourBlock => {
  const found = WHERE.exec(where)
  if (found === null) throw new Error(`"${where}" says no place`)
  const [, place = '', on = place, paste = '', needs] = found
  return { on, paste: paste.split(' ').filter((name) => name !== ''), needsK3s: needs !== undefined, text }
}
