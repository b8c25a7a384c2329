const ANNOUNCE_INTERVAL_MS = 10_000

/**
 * Keeps the document title in sync with the headline, and announces headline changes to screen readers at a
 * limited rate. Returns a function to call on navigation, which moves the focus to the new headline.
 */
export const announceHeadline = (root: Element, liveRegion: Element): (() => void) => {
  const seen = { sentence: '', isNewScreen: false, timer: 0, at: -ANNOUNCE_INTERVAL_MS }
  const speak = (): void => {
    Object.assign(seen, { timer: 0, at: performance.now() })
    liveRegion.textContent = seen.sentence
  }
  new MutationObserver(() => {
    const head = root.querySelector('h1')
    if (head === null || (head.textContent === seen.sentence && !seen.isNewScreen)) return
    const isChanged = seen.sentence !== '' && !seen.isNewScreen
    if (seen.isNewScreen) head.focus()
    Object.assign(seen, { sentence: head.textContent, isNewScreen: false })
    document.title = `${seen.sentence} · Drover`
    if (isChanged) seen.timer ||= setTimeout(speak, seen.at + ANNOUNCE_INTERVAL_MS - performance.now())
  }).observe(root, { subtree: true, childList: true, characterData: true })
  return () => void (seen.isNewScreen = true)
}
