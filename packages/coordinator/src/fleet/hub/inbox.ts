/** A queue that runs a session's message handlers one at a time, in order of arrival. */
export type SessionInbox = { add: (work: () => Promise<void>) => void }

/** Reading from the socket pauses when the queue reaches `PAUSE_AT` entries, and resumes at `RESUME_AT`. */
const PAUSE_AT = 64
const RESUME_AT = 16

/**
 * Creates an inbox. `flow` applies backpressure to the socket. `onFailure` is called for the first handler
 * that rejects, after which nothing else runs.
 */
export const createSessionInbox = (
  flow: { pause: () => void; resume: () => void },
  onFailure: (error: unknown) => void,
): SessionInbox => {
  let tail = Promise.resolve()
  let waiting = 0
  let hasFailed = false
  const run = async (work: () => Promise<void>): Promise<void> => {
    if (!hasFailed) await work()
    waiting -= 1
    if (waiting === RESUME_AT) flow.resume()
  }
  return {
    add: (work) => {
      waiting += 1
      if (waiting === PAUSE_AT) flow.pause()
      tail = tail
        .then(async () => run(work))
        .catch((error: unknown) => {
          hasFailed = true
          onFailure(error)
        })
    },
  }
}
