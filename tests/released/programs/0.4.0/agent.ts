/** A run of rl-gorila with its default options. */
export const agentSpec = { system: 'rl-gorila', environment: 'cart-pole', fabric: 'virtual', workers: 3, evaluationEpisodes: 2 } as const
