/** Marks a Node that Drover cordoned for an upgrade, so that Drover knows to uncordon it later. */
export const DRAINED_LABEL = 'drover/drained'
