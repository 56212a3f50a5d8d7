package infer

import (
	"regexp"
	"slices"
	"strings"
	"sync"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"example.com/ledger/internal/base/lazyregexp"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/format/sideword"
	"example.com/ledger/internal/text/textio"
)

// These are the words of headers, in English and the larger languages of western Europe. They add to the names of
// package roles what only files have. No entry is about one broker.

// A pattern is compiled on first use, so that other commands do not pay for it.
type pattern struct {
	compiled func() *regexp.Regexp
	excluded *pattern // may be nil
}

// containing matches a text that contains one of the alternatives, which blanks separate.
func containing(alternatives string) *pattern {
	return &pattern{compiled: sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(strings.Join(strings.Fields(alternatives), "|"))
	})}
}

func oneOf(alternatives string) *pattern { return containing("^(" + alternatives + ")$") }

// phrase matches a noun with any of the qualifiers before and after it.
func phrase(nouns, qualifiers string) *pattern {
	return oneOf("(" + qualifiers + ")*(" + nouns + ")(" + qualifiers + ")*")
}

func (p *pattern) except(excluded *pattern) *pattern { return &pattern{p.compiled, excluded} }

func (p *pattern) matches(text string) bool {
	return p.compiled().MatchString(text) && (p.excluded == nil || !p.excluded.matches(text))
}

func (p *pattern) names(c *column) bool { return c != nil && p.matches(c.key) }

// withoutAccents returns a text in lower case.
func withoutAccents(text string) string {
	return strings.Map(func(r rune) rune {
		r = unicode.ToLower(r)
		switch {
		case unicode.Is(unicode.Mn, r):
			return -1
		case r == 'ø':
			return 'o'
		}
		return r
	}, norm.NFD.String(textio.Comparable(text)))
}

// fold makes "Ausführungs-Kurs" and ausfuhrungskurs equal.
func fold(name string) string { return roles.Fold(withoutAccents(strings.ReplaceAll(name, "#", "no"))) }

const (
	fillers    = `of the per in at on de da do del di du d par por pro je`
	currencies = `usd[tc]? eur euro gbp gbx chf cad aud nzd jpy inr sek nok dkk pln brl hkd sgd rs`
	executed   = `fill fills filled exec executed execution traded? deal dealt matched match transact(ion|ed)? trans txn tx
		ausfue?hrungs? ausgefue?hrte? handels transaktions? transactie affars avsluts executee? operation operazione
		operacion operacao negocio eseguit[oa]`
	averaged   = `avg average durchschnitts moyen medio`
	prices     = `price px prc kurs preis prix cours koers prijs precio prezzo preco pris cena kurssi`
	quantities = `quantity qty size sz shares units contracts stue?cke? stue?ckzahl anzahl anteile menge aantal antall?
		quantite qte cantidad titulos quantita quantidade ilosc liczba maara`
	amounts = `amount amt volume vol nominale? lots?`
	monies  = `amount amt total value cost proceeds consideration notional money principal turnover subtotal funds cash
		betrag wert umsatz belopp belop bedrag waarde totaal montant importe importo controvalore valor`
	times = `time timestamp ts td date datetime day epoch unix when at datum zeit uhrzeit zeitpunkt tag dag dato tijd tid
		heure fecha hora data ora`
	zones = `utc\d* gmt\d* [ecmp][sd]?t ces?t ist jst ms us ns milli micro nano`
	ids   = `id no nr num number nummer ref reference`

	dividends = `dividend[esoi]* c?div ausschuttung utdelning utbytte`
)

var (
	wasExecuted = containing(executed)
	isAverage   = containing(averaged)

	anyPrice   = containing(prices + ` ^rate$ unitcost costper`)
	plainPrice = phrase(prices+` unitcost costper`, fillers+" "+currencies+" "+executed+" "+averaged+
		` t unit share asset coin spot stock gross trading stue?ck aktie unitaire unitario`)
	otherPrice = containing(`limit stop trigger strike clos open entry exit mark index settle bid ask order orig prev high
		low current currency ccy type wechsel devisen wissel valuta vaxlings liq basis ^cprice wert`)
	limitPrice = containing(`^limit$ (limit lmt order)(` + prices + `)`)
	lastFill   = oneOf(`last(fill)?(px price qty quantity shares size)`)

	anyQuantity   = containing(quantities + " " + amounts + ` ^(filled executed)$`)
	plainQuantity = phrase(quantities+` filled executed`, fillers+" "+executed+
		` no number num shares? asset base tokens? coins? nominale? total`)
	vagueQuantity = phrase(amounts, fillers+" "+executed+` base asset coin crypto token`)
	otherQuantity = containing(`cum leaves remain unfilled order open clos position balance fee comm tax quote total net
		gross dividend display disclos lotsize ticksize contractsize bid ask orig cancel ` + currencies)
	isFilled      = containing(`fill exec ausgef eseguit`)
	orderQuantity = containing(`(order ordered total orig original)(` + quantities + " " + amounts + `)`)

	money        = containing(monies + ` quoteqty size(` + currencies + `)`)
	plainMoney   = phrase(monies, fillers+" "+currencies+" "+executed+" "+monies+` net gross quote brutto netto kurs`)
	grossMoney   = containing(`gross brutto subtotal principal notional consideration kurswert`)
	fee          = containing(`fee comm brokerage gebue?hr provision courtage kurtasje kosten frais comision corretagem`)
	plainFee     = oneOf(`fees? commissions?`)
	exchangeRate = containing(`(exchange fx conversion)rate (wechsel devisen valuta vaxlings vekslings)kurs wisselkoers`)
	notFee       = containing(`currency ccy asset coin unit rate type comment commodity feed incl excl less plus after
		before with netof bps pct percent tier`)
	cashBalance = containing(`cash balance saldo solde`)
	notCharge   = containing(`accrued interest zins pnl profit gain`)
	tax         = containing(`tax duty levy stamp steuer`)
	notNet      = containing(`basis einstand`)
	currency    = oneOf(`(price trade quote instrument local)?(currency ccy curr wae?hrung valuta devise divisa moeda)` +
		`(primary code price priceshare)?`)
	feeCurrency = containing(`(fee comm).*(currency ccy asset coin) currency.*(fee comm)`)

	anyTime = containing(`time date ^ts ts$ epoch unix ^day$ ^td$ ^when$ (ed ion)(at on)$ datum zeit tag$ dag$
		dato tijd ^tid heure fecha hora ^data ^ora`).except(containing(`(unit contract lot amount cost asset point)s$`))
	plainTime = phrase(times, times+" "+fillers+" "+zones+" "+executed+` and activity event`)
	zoneName  = oneOf(`(time)?zone tz`)
	otherTime = containing(`settle expir matur value valuta valeur force zone likvid oppgjor liquid vencim record pay`)

	symbols = []*pattern{ // the best name last
		oneOf(`name market item company(name)? naam nom nome nombre namn navn bezeichnung`),
		phrase(`instrument inst contract security stock asset coin product produkt produit producto scrip investment fund
			wertpapier vardepapper verdipapir titre titolo ativo code`, `name code id base beskrivning`),
		phrase(`isin cusip sedol wkn figi`, `code isin wkn security instrument`),
		phrase(`symbol sym ticker pairs? symbole simbolo`,
			`trading trade currency asset stock security instrument ticker name code id`),
	}
	anySymbol     = containing(`sym ticker pair isin instrument contract security stock asset coin product market`)
	baseCurrency  = oneOf(`(base)?currency(name)? (amount size quantity)(currency unit asset)`)
	quoteCurrency = oneOf(`(quote counter price)(currency asset unit)`)
	contractTerm  = containing(`strike expir ^exp$ putcall callput ^right$ optiontype ^contract(month)?$`)

	sideName = phrase(`side direction dir buysell buyorsell sellbuy bs action type typ tipo art sens richtung`,
		fillers+" "+executed+` order taker aggressor trading activity`)
	bothSides  = oneOf(`bs kv cv av kauf(er)?verkauf(er)? achatvente compraven[dt]a koopverkoop kopsalj`)
	voidFlag   = oneOf(`(is)?(cancell?ed busted void(ed)? reversed storn(o iert))(flag indicator)?`)
	closing    = containing(`^(clos exit)`)
	remainder  = phrase(`remain(ing der)? unfilled leaves`, quantities+" "+amounts+` order`)
	cumulative = containing(`^cum`)
	otherSide  = containing(`maker position posside liquidity contra counterparty`)
	kindName   = phrase(`type typ tipo art kind action activity event operation transaction transaktion code`,
		fillers+" "+executed+` activity event record entry sub`)
	orderStatus = oneOf(`(order ord)?(status state)`)
	orderTerm   = containing(`timeinforce ^tif$`)
	orderType   = containing(`^order`)
	// In these columns, every word matters.
	statusName = oneOf(`(order ord trade exec execution fill transaction)?(status state statut stato estado) levelofdetail
		datadiscriminator header etat situacao stan stav tila durum 状态 状態 статус`)
	execType    = oneOf(`exec(ution)?type`)
	ofJournal   = containing(`quarter timeframe capacity goodtil validuntil duration holding reward`)
	ofStatement = containing(`statement report period updat modif`)
	venueName   = containing(`exchange venue market route broker borse platz currency ccy`)

	level            = containing(`bid ask open high low close last mid balance`)
	quoteOrBar       = containing(`^(best)?(bid ask high low)`)
	exchangeOfAssets = containing(`^(buy sell bought sold sent received isin)` + " " + quantities)

	accountName = phrase(`account acct portfolio konto depot compte`, ids+` client trading name display`)
	orderName   = oneOf(`(ib broker)?order(tx)?(` + ids + `)`)
	tradeName   = oneOf(`(` + executed + `)(` + ids + `)`)
	clientName  = oneOf(`(client cl)(order ord o)(` + ids + `)`)
	idName      = containing(`(^ [^b])id$ uuid hash$ reference$`)
)

// The words of cells.
var (
	buyWord = oneOf(inSentences(sideword.Buy) + ` purchase purchased bto kauf wertpapierkauf koop aankoop achat compra
		acquisto kop kopt kjop kjopt kob kobt kupno osto`)
	sellWord = oneOf(inSentences(sideword.Sell) + ` sale sto stc verkauf wertpapierverkauf verkoop vente venta venda
		vendita salj salt salg solgt sprzedaz myynti`)
	dividendWord = oneOf(dividends)
	otherWord    = oneOf(dividends + ` deposits? withdraw(als?)? transfers? interests? fees? tax(es)? withholding
		settlement funding split (sub)?total summary rewards? (un)?stak(e ing) income airdrop rebate distribution send
		receive journal(ed)? closedlot einzahlung auszahlung zinsen steuern? insattning uttag ranta`)
	unfilledWord = oneOf(`cancell?ed rejected expired pending open working new failed submitted unfilled gestrichen
		abgelaufen offen`)
	// Such a row changes another one, or only a part of it has traded.
	doubtfulWord = oneOf(`cancel(l?ed|lation)? ca cxl bust(ed)? correct(ed|ion)? revers(ed|al) storno storniert void
		reinvest(ed|ment)?`)
	// Under any name, these words show that a column says what has become of an order.
	doneEvent = oneOf(`(fully)?filled fill trade execut(ed ion ee? ad[ao]) ejecutad[ao] eseguit[ao] ausgefuhrt
		uitgevoerd completed? matched`)
	failedEvent = oneOf(`cancell?ed rejected expired unfilled failed gestrichen abgelehnt abgelaufen storniert busted
		(ge)?ann?ul\pL+ rejetee? (cancel rechaz rejeit)a[dt][ao] отмен\pL+ 已?(撤单? 取消) 废单`)
	holdingEvent = oneOf(`funding(fee)? split transfer deposit withdrawal dividend`)
	failedCode   = oneOf(`[0458ac]`) // of FIX
	orderEvent   = oneOf(`(order)?(new add added created? placed? modify modified replaced? amend(ed)? changed? deleted?
		reject(ed)? expired? quote)(order)?`)
	totalWord    = oneOf(`(sub grand)?totals? summary summe gesamt`)
	falseWord    = oneOf(`(false f no n nein 0)?`)
	currencyPair = oneOf(`[A-Z]{2,6}\s?[-/_]\s?(USD[TC]? EUR GBP JPY CHF BTC ETH) (USD[TC]? EUR BTC)-[A-Z]{2,6}`)
	currencyCode = oneOf(currencies)
	negation     = oneOf(`not non nicht`)
	placeholder  = oneOf(`(nan na null none)?`)
	partialWord  = oneOf(`partial(ly)?(filled)? partly part teilausgefuhrt`)
	tradeWord    = oneOf(`(exch)?trades? fill filled executed executions? match(ed)? deal traded`)
	doneWord     = oneOf(`complete completed done settled closed success(ful)? confirmed finished ok data order ausgefuhrt
		abgerechnet execute eseguito`)
	neutralWord = oneOf(`limit market stop margin cash spot exchange stocks? equity etf maker taker \d+`)
)

// inSentences returns the plain words that name a side within a sentence too. The others are a side only as a whole
// cell, as "Short Term Gain" and "Tender Offer" show.
func inSentences(plain []string) string {
	onlyWhole := []string{"b", "s", "ss", "bid", "ask", "offer", "cover", "short"}
	counts := func(word string) bool { return !strings.Contains(word, " ") && !slices.Contains(onlyWhole, word) }
	return strings.Join(where(plain, counts), " ")
}

func symbolRank(c *column) int {
	for i := len(symbols); i > 0; i-- {
		if symbols[i-1].names(c) {
			return i
		}
	}
	if roles.Of(c.title) == roles.Symbol {
		return 2
	}
	return 0
}

func namesTradeID(c *column) bool {
	return tradeName.names(c) || slices.Contains([]string{roles.Trade, roles.Exec}, roles.Of(c.title))
}

var aroundNoun = lazyregexp.New(`^sub|(name|` + strings.ReplaceAll(ids, " ", "|") + `)$`)

// namesCustomers is true of an account, and of the nouns that package roles has for the party of a trade.
func namesCustomers(c *column) bool {
	noun := aroundNoun.ReplaceAllString(c.key, "")
	return accountName.names(c) || noun == roles.Client || roles.OfParty("taker_"+noun) == roles.Taker
}

func wordsOf(cell string) []string {
	isGap := func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) }
	return strings.FieldsFunc(withoutAccents(cell), isGap)
}

func (p *pattern) hasWord(cell string) bool { return slices.ContainsFunc(wordsOf(cell), p.matches) }
