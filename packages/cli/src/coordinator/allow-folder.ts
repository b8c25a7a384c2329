// The coordinator's service may write only to its data directory, and can't change that. Root allows a backup
// target's folder, over ssh.
import { shellLine } from '@drover/protocol'
import type { RouteInput, RouteResponse } from '@drover/protocol/routes'
import { asProblem, CliError } from '../cli-error.ts'
import type { Io } from '../io.ts'
import { awaitStart } from '../up/login.ts'
import { HOST_LOCK, outputExcerpt, type Session, withOutputAtEnd } from '../up/session.ts'
import { awaitHosts, findPlace, onlineHosts } from './running-coordinator.ts'

type Request = RouteInput<'target.add'> & {
  /** The coordinator's machine, if the user has named it. */
  readonly host: string | undefined
}
type WithSession = (work: (session: Session) => Promise<void>) => Promise<void>

/** Adds a target, after allowing its folder if the coordinator can't use that yet. */
export const addTarget = async (
  io: Io,
  { body, host }: Request,
  withSession: WithSession,
): Promise<RouteResponse<'target.add'>> => {
  const add = () => io.client().call('target.add', { body })
  const refusal = await add().catch(asProblem)
  if (!(refusal instanceof CliError)) return refusal
  if (refusal.code !== 'target.unusable' || refusal.subject === undefined) throw refusal
  await withSession(async (session) => {
    const place = await findPlace(session, io.profile(), host)
    if (place === undefined)
      throw new CliError(1, refusal.message, {
        code: 'target.unusable',
        remedy: `Then add the target again. Or let Drover do both over ssh: ${session.commandLine} --coordinator USER@HOST`,
      })
    const { label, root } = place.host
    const online = await onlineHosts(io)
    session.ifInterrupted(`The target ${body.name} isn't added yet.`)
    session.progress.stage(`Letting the coordinator on ${label} write to ${body.url}`)
    const command = shellLine(['drover-coordinator', 'install', `--allow-folder=${body.url}`])
    const result = await root.run(`${HOST_LOCK}\n${withOutputAtEnd(command)}`)
    if (result.code !== 0)
      throw new CliError(1, `${label} can't let the coordinator use ${body.url}:${outputExcerpt(result)}`, {
        remedy: `The target isn't added. When that is fixed, run: ${session.commandLine}`,
      })
    session.progress.print(`${label}: ${result.stdout.trim()}`)
    await awaitStart(place)
    await awaitHosts(session, io, online)
  })
  return add()
}
