import { describe, expect, test } from "vitest";
import { InFlightRequests, type InFlightRequest } from "../../../../proxy/relay/request/in-flight-requests.ts";

describe("requests in progress", () => {
  test("are withdrawn in the order in which they were accepted, also from places of earlier ones", () => {
    const { requests, withdrawn, add } = scene();
    const [first, firstPlace] = add("first");
    add("second");
    requests.remove(firstPlace, first);
    add("third");
    requests.abandon(() => true);
    expect(withdrawn).toEqual(["second", "third"]);
  });

  test("are not withdrawn if the withdrawal of an earlier one has ended them", () => {
    const { requests, withdrawn, add } = scene();
    add("first", () => requests.remove(secondPlace, second));
    const [second, secondPlace] = add("second");
    requests.abandon(() => true);
    expect(withdrawn).toEqual(["first"]);
  });

  test("keep their places if one before them ends twice", () => {
    const { requests, withdrawn, add } = scene();
    const [first, place] = add("first");
    requests.remove(place, first);
    add("second");
    requests.remove(place, first);
    expect(requests.count).toBe(1);
    requests.abandon(() => true);
    expect(withdrawn).toEqual(["second"]);
  });
});

interface Scene {
  readonly requests: InFlightRequests;
  readonly withdrawn: readonly string[];
  readonly add: (name: string, then?: () => void) => readonly [InFlightRequest, number];
}

function scene(): Scene {
  const requests = new InFlightRequests();
  const withdrawn: string[] = [];
  const add: Scene["add"] = (name, then = () => undefined) => {
    const onAbandoned = (): void => {
      withdrawn.push(name);
      then();
    };
    const request: InFlightRequest = { route: null, chooseAgain: () => undefined, onAbandoned };
    return [request, requests.add(request)];
  };
  return { requests, withdrawn, add };
}
