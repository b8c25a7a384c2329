import { cleanLine } from './clean-text.ts'
import { CliError } from './cli-error.ts'
import type { Io } from './io.ts'
import { createScreen } from './live-screen.ts'
import { jsonLine } from './render/machine.ts'
import { ageFrom, clusterLines, hostLines, pictureRows, type Sight } from './render/picture.ts'
import { answerOf, followLive } from './read-live.ts'
import { wrapLines } from './render/wrap-line.ts'

const EVERY = 1000
/** Clusters are refetched after this long even without a change, so that the displayed ages stay correct. */
const AT_LEAST = 10_000

/** Displays the output of `status --watch`. `showError` prints why no current data is available. */
type Show = {
  readonly see: (sights: readonly Sight[], sentence: string | null) => void
  readonly lost: (why: string) => void
}

const NOTHING = 'No clusters yet. Describe one in a spec and apply it: drover apply -f cluster.yaml'

const onTerminal = (io: Io): Show => {
  const screen = createScreen(io)
  let last: readonly string[] = []
  return {
    see: (sights, sentence) => {
      const head = sentence === null ? [] : [...wrapLines([cleanLine(sentence)], io.columns), '']
      last =
        sights.length === 0
          ? [NOTHING]
          : sights.flatMap((sight, at) => [
              ...(at === 0 ? head : ['']),
              ...pictureRows(sight, io.now(), io.columns),
            ])
      screen.draw(last)
    },
    lost: (why) => screen.draw([why, ...last]),
  }
}

/**
 * A line that may be printed. `key` identifies its subject, and `fingerprint` is the part that is compared to
 * detect a change.
 */
type Piece = { readonly key: string; readonly text: string; readonly mark: string }

/**
 * Returns a function that prints only new or changed lines. A line that disappears and comes back counts as
 * new.
 */
const onChange = (print: (text: string) => void): ((pieces: readonly Piece[]) => void) => {
  let shown: ReadonlyMap<string, string> = new Map()
  return (pieces) => {
    for (const { key, text, mark } of pieces) if (shown.get(key) !== mark) print(text)
    shown = new Map(pieces.map(({ key, mark }) => [key, mark]))
  }
}

const still = (): string => ''

/** Returns a cluster's status lines, keyed by subject. `age` formats or omits the ages. */
const linesOf = (
  sight: Sight,
  age: (at: number) => string,
): readonly (readonly [key: string, line: string])[] => [
  ...clusterLines(sight, age).map((line, at) => [`${sight.cluster.name} ${String(at)}`, line] as const),
  ...hostLines(sight, age).map(
    ({ host, cells }, at) =>
      [
        `${sight.cluster.name} ${host} ${String(at)}`,
        cells[0] === '' ? `${host}  ${cells.at(-1) ?? ''}` : cells.join('  '),
      ] as const,
  ),
]

const time = (now: number): string => `${new Date(now).toISOString().slice(11, 19)}Z`

/** Strips the numbers from a line's trailing detail, because they count up while a step runs. */
const markOf = (line: string): string =>
  line.replaceAll(/(?<=: )[^:]*$/g, (detail) => detail.replaceAll(/\d+/g, ''))

const piecesOf = (sight: Sight, now: number): readonly Piece[] => {
  const marks = linesOf(sight, still)
  return linesOf(sight, ageFrom(now)).map(([key, text], at) => ({
    key,
    text,
    mark: markOf(marks[at]?.[1] ?? ''),
  }))
}

/** Prints one line per change. An age that merely increases doesn't count as a change. */
const inPipe = (io: Io): Show => {
  const tell = onChange((text) => io.out(`${time(io.now())}  ${cleanLine(text)}\n`))
  const lost = onChange((text) => io.out(`${time(io.now())}  ${text}\n`))
  return {
    see: (sights, sentence) => {
      lost([])
      const head = sentence === null ? [] : [{ key: '', text: sentence, mark: sentence }]
      tell(
        sights.length === 0
          ? [{ key: '', text: NOTHING, mark: '' }]
          : [...head, ...sights.flatMap((sight) => piecesOf(sight, io.now()))],
      )
    },
    lost: (why) => lost([{ key: '', text: why, mark: why }]),
  }
}

const withoutAges = (key: string, value: unknown): unknown => (key === 'seenAt' ? undefined : value)

const asJson = (io: Io): Show => {
  const tell = onChange(io.out)
  const lost = onChange((text) => io.err(`${text}\n`))
  return {
    see: (sights) => {
      lost([])
      tell(
        sights.map((sight) => ({
          key: sight.cluster.name,
          text: jsonLine({ at: io.now(), ...sight }),
          mark: JSON.stringify(sight, withoutAges),
        })),
      )
    },
    lost: (why) => lost([{ key: '', text: why, mark: why }]),
  }
}

const showOf = (io: Io, output: string): Show => {
  if (output === 'json') return asJson(io)
  return io.isTerminal ? onTerminal(io) : inPipe(io)
}

/**
 * Options for `status --watch`: the cluster (or all clusters), a function that fetches the details, and the
 * output format.
 */
export type Watched = {
  readonly cluster: string | undefined
  readonly look: () => Promise<readonly Sight[]>
  readonly output: string
}

/**
 * Shows cluster status every second until interrupted: redrawn in place on a terminal, one line per change in
 * a pipe, or one JSON document per change. Refetches details when the overview changes, or every second if
 * there is no overview. Survives coordinator outages, but fails if the first request does.
 */
export const watch = async (io: Io, { cluster, look, output }: Watched): Promise<never> => {
  const show = showOf(io, output)
  let read = { sights: await look(), at: io.now(), seq: -1 }
  let followed = await followLive(io)
  const see = (): void => {
    const seen = followed.now()
    show.see(read.sights, seen && answerOf(seen.live, cluster, io.now() - seen.heardAt).sentence)
  }
  const renew = async (): Promise<void> => {
    if (followed.now() === null || io.now() - (followed.now()?.heardAt ?? 0) > 4 * AT_LEAST) {
      followed.end()
      followed = await followLive(io)
    }
    const seq = followed.now()?.live.seq ?? NaN
    if (seq !== read.seq || io.now() - read.at >= AT_LEAST) read = { sights: await look(), at: io.now(), seq }
  }
  see()
  for (;;) {
    await io.sleep(EVERY)
    try {
      await renew()
      see()
    } catch (error) {
      followed.end()
      if (!(error instanceof CliError)) throw error
      show.lost(`${cleanLine(error.message)}. Retrying every second; k3s and the Drover agents keep running.`)
    }
  }
}
